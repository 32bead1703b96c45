package schedd_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"testing"
)

// TestMain gives the examples a test cluster. An example cannot skip itself, so they are left out
// here if there is no program for one.
func TestMain(m *testing.M) {
	program := os.Getenv("SCHEDD_TESTING_BIN")
	if program == "" {
		exitOnError(flag.Set("test.skip", "^Example"))
		m.Run()
		return
	}
	// The server ends with its input, so it cannot outlive a test that crashes.
	server := exec.Command(program, "--stdin")
	input, inputErr := server.StdinPipe()
	output, outputErr := server.StdoutPipe()
	exitOnError(inputErr, outputErr, server.Start())
	_, err := fmt.Fprintln(input, "{}")
	var ready struct{ URL string }
	exitOnError(err, json.NewDecoder(output).Decode(&ready))
	exitOnError(os.Setenv("SCHEDD_ENDPOINTS", ready.URL))
	m.Run()
	exitOnError(input.Close(), server.Wait())
}

func exitOnError(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		log.Fatal(err)
	}
}
