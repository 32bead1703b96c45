// Implements gRPC server reflection (v1 and v1alpha), through which tools such as grpcurl fetch the
// API's schema. The server adds authentication around it, and the descriptors come from proto/.
// Nothing is read or parsed before the first call, so reflection does not slow a node's start.

import { type ServerDuplexStream, type ServiceDefinition, status } from '@grpc/grpc-js'
import protobuf from 'protobufjs'
import { type ApiFiles, readApiFiles } from '#proto'
import type { StreamHandler } from '../request/status.ts'

/** The method's name in access rules and logs. */
export const reflectionMethod = 'ServerReflection/ServerReflectionInfo'

/** The messages of grpc.reflection.v1; v1alpha has the same. */
const protocol = `
  syntax = "proto3";
  message Request {
    string host = 1;
    oneof question {
      string file_by_filename = 3;
      string file_containing_symbol = 4;
      Extension file_containing_extension = 5;
      string all_extension_numbers_of_type = 6;
      string list_services = 7;
    }
  }
  message Response {
    string valid_host = 1;
    Request original_request = 2;
    Files files = 4;
    ExtensionNumbers extension_numbers = 5;
    Services services = 6;
    Failure failure = 7;
  }
  message Extension { string containing_type = 1; int32 extension_number = 2; }
  message ExtensionNumbers { string base_type_name = 1; repeated int32 extension_number = 2; }
  message Files { repeated bytes descriptors = 1; }
  message Services { repeated Service service = 1; }
  message Service { string name = 1; }
  message Failure { int32 code = 1; string message = 2; }`

interface Request {
  readonly host: string
  /** The name of the field that is set in the `question` oneof. */
  readonly question?: string
  readonly fileByFilename: string
  readonly fileContainingSymbol: string
  readonly allExtensionNumbersOfType: string
}

type Answer =
  | { readonly files: { readonly descriptors: Buffer[] } }
  | { readonly extensionNumbers: { readonly baseTypeName: string } }
  | { readonly services: { readonly service: { readonly name: string }[] } }
  | { readonly failure: { readonly code: status; readonly message: string } }

type ApiFile = ApiFiles[number]

let messages: protobuf.Root | undefined
let files: ApiFiles | undefined

function messageType(name: string): protobuf.Type {
  messages ??= protobuf.parse(protocol).root
  return messages.lookupType(name)
}

function createEncoder(name: string): (message: object) => Buffer {
  return (message) => Buffer.from(messageType(name).encode(message).finish())
}

/** One service with both versions of the method, each under its version's name. */
export const reflectionDefinition: ServiceDefinition = Object.fromEntries(
  ['v1', 'v1alpha'].map((version) => [
    version,
    {
      path: `/grpc.reflection.${version}.${reflectionMethod}`,
      requestStream: true,
      responseStream: true,
      requestSerialize: createEncoder('Request'),
      requestDeserialize: (bytes: Buffer) => messageType('Request').decode(bytes),
      responseSerialize: createEncoder('Response'),
      responseDeserialize: (bytes: Buffer) => messageType('Response').decode(bytes),
    },
  ]),
)

/** Creates the handler. `services` holds the fully qualified names of the services to list. */
export function reflectionHandler(services: readonly string[]): StreamHandler {
  return async (stream) => {
    const call = stream as unknown as ServerDuplexStream<Request, Answer>
    files ??= readApiFiles()
    const session = { services, files, sent: new Set<string>() }
    const reply = (request: Request): void => {
      const echo = { validHost: request.host, originalRequest: request }
      // Apply backpressure: stop reading requests while the caller is not reading responses.
      if (!call.write({ ...echo, ...answerRequest(request, session) })) call.pause()
    }
    call.on('data', reply).on('drain', () => call.resume())
    await new Promise((resolve) => call.once('end', resolve).once('cancelled', resolve))
    call.off('data', reply)
  }
}

interface Session {
  readonly services: readonly string[]
  readonly files: ApiFiles
  /** The names of the files that this stream has sent. */
  readonly sent: Set<string>
}

function answerRequest(request: Request, session: Session): Answer {
  const findFileWithSymbol = (symbol: string): ApiFile | undefined =>
    session.files.find(({ symbols }) => symbols.includes(symbol))
  const withFile = (file: ApiFile | undefined, what: string): Answer =>
    file === undefined ? notFound(what) : { files: { descriptors: withImports(file, session) } }
  switch (request.question ?? '') {
    case 'listServices':
      return { services: { service: session.services.map((name) => ({ name })) } }
    case 'fileByFilename':
      return withFile(findFile(request.fileByFilename, session), 'file')
    case 'fileContainingSymbol':
      return withFile(findFileWithSymbol(request.fileContainingSymbol), 'symbol')
    case 'fileContainingExtension':
      return notFound('extension')
    case 'allExtensionNumbersOfType': {
      const baseTypeName = request.allExtensionNumbersOfType
      return findFileWithSymbol(baseTypeName)
        ? { extensionNumbers: { baseTypeName } }
        : notFound('type')
    }
    default:
      return { failure: { code: status.INVALID_ARGUMENT, message: 'the request asks for nothing' } }
  }
}

function notFound(what: string): Answer {
  return { failure: { code: status.NOT_FOUND, message: `the API has no such ${what}` } }
}

function findFile(name: string, session: Session): ApiFile | undefined {
  return session.files.find((file) => file.name === name)
}

/**
 * Returns the file's descriptor, followed by those of its transitive imports. Imports that this
 * stream has already sent are skipped, as the protocol allows.
 */
function withImports(file: ApiFile, session: Session): Buffer[] {
  session.sent.add(file.name)
  const imported = file.imports.flatMap((name) => {
    const other = session.sent.has(name) ? undefined : findFile(name, session)
    return other === undefined ? [] : withImports(other, session)
  })
  return [Buffer.from(file.base64, 'base64'), ...imported]
}
