// This file serves the cases about connections: keys and certificates from files, an application
// with a health address, and the names under ".test".

package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type connectionFields struct {
	APIKeyFile string
	TLSFiles   struct{ Authority, Certificate, Key string }
	HealthPort int
}

func (c connectionFields) addSecurity(config schedd.Config) schedd.Config {
	config.AuthorityFile, config.CertificateFile, config.KeyFile = c.TLSFiles.Authority, c.TLSFiles.Certificate, c.TLSFiles.Key
	if c.APIKeyFile != "" {
		config.APIKey, config.Token = "", func() (string, error) {
			key, err := os.ReadFile(c.APIKeyFile)
			return string(key), err
		}
	}
	return config
}

type probedApplication struct {
	stop     func()
	ended    chan error
	released chan struct{}
}

var probedApplications sync.Map

func runApplicationCommand(c command) error {
	if c.Op == "startApplication" {
		probedApplications.Store(c.Session, startProbedApplication(c))
		return nil
	}
	known, _ := probedApplications.Load(c.Session)
	running := known.(probedApplication)
	if c.Op == "releaseJobs" {
		close(running.released)
		return nil
	}
	running.stop()
	return <-running.ended
}

func startProbedApplication(c command) probedApplication {
	config := schedd.Config{Endpoints: c.Rest, Namespace: c.Namespace, APIKey: c.APIKey, Timeout: c.DeadlineMs.duration()}
	app := &schedd.Application{
		Name: "probed", Client: must(schedd.NewClient(c.addSecurity(config))),
		Worker:        schedd.WorkerConfig{Concurrency: 1, Logger: slog.New(slog.DiscardHandler)},
		HealthAddress: fmt.Sprintf("127.0.0.1:%d", c.HealthPort),
	}
	ctx, stop := context.WithCancel(context.Background())
	running := probedApplication{stop, make(chan error, 1), make(chan struct{})}
	schedd.Define[schedd.None, schedd.None]("hold").Handle(app, func(context.Context, *schedd.Job, schedd.None) (schedd.None, error) {
		<-running.released
		return schedd.None{}, nil
	})
	go func() { running.ended <- app.Run(ctx) }()
	return running
}

// Go has no hook for lookups, so the driver is its own name server. No query leaves the process.
func init() {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		resolver, server := net.Pipe()
		go answerQuery(server)
		return resolver, nil
	}}
}

// answerQuery answers one DNS query in the format of TCP, in which a message follows its length.
func answerQuery(conn net.Conn) {
	defer conn.Close()
	var size uint16
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return
	}
	query := make([]byte, size)
	if _, err := io.ReadFull(conn, query); err != nil {
		return
	}
	const headerBytes, typeA = 12, 1
	var labels []string
	at := headerBytes
	for ; query[at] != 0; at += 1 + int(query[at]) {
		labels = append(labels, string(query[at+1:at+1+int(query[at])]))
	}
	// The answer repeats the header and the question. Its flags say that it is a final response.
	answer := query[:at+5]
	copy(answer[2:], []byte{0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0})
	if query[at+2] != typeA || labels[len(labels)-1] != "test" {
		labels = nil
	}
	for _, label := range labels {
		if label == "slow" {
			time.Sleep(1500 * time.Millisecond)
		} else if ip := net.ParseIP(strings.ReplaceAll(label, "-", ".")).To4(); ip != nil {
			// A record points to the question's name, and has a type, a class, a TTL and a length.
			answer = append(append(answer, 0xc0, headerBytes, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4), ip...)
			answer[7]++
		}
	}
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
}
