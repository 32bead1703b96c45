// Creates a task with generated code, and prints its state: call ADDRESS
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/app/schedv1"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"
)

func main() {
	connection, err := grpc.Dial(os.Args[1], grpc.WithInsecure())
	if err != nil {
		log.Fatal(err)
	}
	worker := &schedv1.Target_Worker{Worker: &schedv1.WorkerTarget{Handler: "greet"}}
	task := &schedv1.Task{Delay: durationpb.New(time.Hour), Target: &schedv1.Target{Kind: worker}}
	tasks := schedv1.NewTaskServiceClient(connection)
	answer, err := tasks.CreateTask(context.Background(), &schedv1.CreateTaskRequest{Task: task})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(answer.Task.State)
}
