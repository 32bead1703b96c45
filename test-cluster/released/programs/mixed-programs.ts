// The same small program in each language, for the last release's client and for today's.
//
//   work NAME        runs the job NAME, which returns the order that it got.
//   send ID NAME…    enqueues each job, with the task id ID.NAME.
//
// The schemas differ as those of separate teams do. Workers in another language are sent the field
// `source`, which they do not know. Python leaves `currency` to its default, and the workers in
// Node and Python accept no argument besides `order`.

export const nodeProgram: string = `
import { z } from 'zod'
import { application, job } from '#sdk'

const [mode, id, ...names] = process.argv.slice(1)
const order = z.object({ number: z.int(), currency: z.string().optional() })
if (mode === 'work') {
  const jobs = [job(id, { input: z.strictObject({ order }), run: (input) => input.order })]
  await application({ name: id, jobs }).start()
} else {
  const input = z.object({ order: order.extend({ source: z.string().optional() }) })
  const jobs = names.map((name) => job(name, { input }))
  application({ name: 'web', jobs })
  for (const one of jobs) {
    const source = one.name.startsWith('node') ? {} : { source: 'web' }
    await one.enqueue({ order: { number: 7, ...source } }, { id: id + '.' + one.name })
  }
  process.exit()
}
`

export const pythonProgram: string = `
import sys
from typing import Any, Optional
from pydantic import BaseModel
from schedd import App

class Order(BaseModel):
    number: int
    currency: str = "EUR"

class SentOrder(Order):
    source: Optional[str] = None

def run(order: Order, **others: Any) -> Any:
    return others or order.model_dump(exclude_unset=True)

def stub(order: SentOrder) -> None: ...

mode, own, *names = sys.argv[1:]
app = App(own if mode == "work" else "web")
if mode == "work":
    app.job(name=own)(run)
    app.work()
for name in names:
    source = {} if name.startswith("python") else {"source": "web"}
    job = app.declaration(name=name)(stub)
    job.using(task_id=f"{own}.{name}").enqueue(SentOrder(number=7, **source))
`

export const goProgram: string = `
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type Order struct {
	Number int \`json:"number"\`
}

type SentOrder struct {
	Number int    \`json:"number"\`
	Source string \`json:"source,omitempty"\`
}

type Input[T any] struct {
	Order T \`json:"order"\`
}

func run(_ context.Context, _ *schedd.Job, in Input[Order]) (Order, error) { return in.Order, nil }

func main() {
	ctx, id := context.Background(), os.Args[2]
	if os.Args[1] == "work" {
		app := &schedd.Application{Name: id}
		schedd.Define[Input[Order], Order](id).Handle(app, run)
		log.Fatal(app.Work(ctx))
	}
	client, err := schedd.NewClient(schedd.ConfigFromEnv())
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range os.Args[3:] {
		input := Input[SentOrder]{SentOrder{Number: 7}}
		if !strings.HasPrefix(name, "go") {
			input.Order.Source = "web"
		}
		job := schedd.Define[Input[SentOrder], Order](name)
		options := schedd.EnqueueOptions{ID: id + "." + name}
		if _, err := job.Enqueue(ctx, client, input, options); err != nil {
			log.Fatal(err)
		}
	}
}
`
