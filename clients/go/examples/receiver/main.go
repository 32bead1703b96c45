// Command receiver answers signed webhooks, and greets once for each task.
//
//	SCHEDD_WEBHOOK_SECRET=whsec_… go run ./examples/receiver 127.0.0.1:8080
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"schedd.invalid/schedd.git/clients/go/webhook"
)

func greet(_ context.Context, delivery *webhook.Delivery) (*webhook.Response, error) {
	var payload struct{ Name string }
	if err := json.Unmarshal(delivery.Body, &payload); err != nil {
		// schedd does not retry after this status.
		return &webhook.Response{Status: http.StatusBadRequest, Body: []byte(err.Error())}, nil
	}
	fmt.Println("greeting", payload.Name)
	return &webhook.Response{Body: []byte("Hello, " + payload.Name)}, nil
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: receiver HOST:PORT")
	}
	receiver, err := webhook.NewReceiver(webhook.Config{
		Secrets: []string{os.Getenv("SCHEDD_WEBHOOK_SECRET")},
		Store:   &webhook.MemoryStore{},
		Handler: greet,
	})
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("http://%s/\n", listener.Addr())
	// Keep idle connections longer than a load balancer does, or it would now and then answer 502.
	server := &http.Server{Handler: receiver, ReadTimeout: 30 * time.Second, IdleTimeout: 620 * time.Second}
	log.Fatal(server.Serve(listener))
}
