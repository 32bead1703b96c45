// A user's program for a client from OpenAPI Generator. java.cluster.ts checks what it prints.

import java.util.Map;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

class UseTasks {
  static final TaskServiceApi tasks = new TaskServiceApi();
  static String namespace;

  public static void main(String[] args) throws ApiException {
    namespace = args[0];
    createAndUpdate("text", new Task().payloadText("hello"));
    createAndUpdate("bytes", new Task().payload(new byte[] {65, 66, 67}).contentType("image/png"));
    createAndUpdate("json", new Task().payloadJson(Map.of("order", 7)));
    createAndUpdate("empty", new Task().payload(new byte[0]));
    System.out.println("done: " + read("done").getState());

    cancel(new TaskFilter().taskIdPrefix("text"));
    try {
      cancel(new TaskFilter());
    } catch (ApiException refusal) {
      System.out.println("a filter without values: " + refusal.getCode());
    }
  }

  static void createAndUpdate(String id, Task task) throws ApiException {
    task.taskId(id).delay("1h").target(new Target().worker(new WorkerTarget().handler("mail")));
    tasks.createTask(namespace, new CreateTaskRequest().task(task));
    tasks.updateTask(namespace, id, new UpdateTaskRequest().task(new Task().priority(5)));
    Task stored = read(id);
    String payload = stored.getPayload() == null ? null : new String(stored.getPayload());
    System.out.printf("%s: %d %s %s%n", id, stored.getPriority(), stored.getContentType(), payload);
  }

  static Task read(String id) throws ApiException {
    return tasks.getTask(namespace, id, View.VIEW_FULL, null).getTask();
  }

  static void cancel(TaskFilter filter) throws ApiException {
    var request = new BulkCancelTasksRequest().filter(filter);
    new OperationServiceApi().bulkCancelTasks(namespace, request);
  }
}
