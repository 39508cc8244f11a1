// Command probe is the program of every test container. It reports what its container sees.
//
// Without arguments it is the pause process of a sandbox, or the init process of a node.
// "probe run [-for DURATION] [-save DURATION] [-ignore-sigterm]" writes a report into /reports and then waits.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const reports = "/reports"

type report struct {
	Environment map[string]string `json:"environment"`
	// Beside names the reports of the containers that were alive when this one started.
	Beside []string `json:"beside"`
	// Files are those of NVIDIA's driver: the device nodes and nvidia-smi.
	Files []string `json:"files"`
	// CUDA has the lines that use-gpu printed, in a container with such files.
	CUDA []string `json:"cuda,omitempty"`
}

func main() {
	// The kernel reaps the orphans of an init process that ignores SIGCHLD.
	signal.Ignore(syscall.SIGCHLD)
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	if len(os.Args) == 1 {
		<-terminated
		return
	}
	flags := flag.NewFlagSet("run", flag.ExitOnError)
	lifetime := flags.Duration("for", 24*time.Hour, "exit after this time")
	saving := flags.Duration("save", 0, "exit this time after SIGTERM")
	stubborn := flags.Bool("ignore-sigterm", false, "run until killed")
	check(flags.Parse(os.Args[2:]))
	if *stubborn {
		terminated = nil
	}
	writeReport(fmt.Sprintf("%d-%s", time.Now().UnixNano(), os.Getenv("POD_UID")))
	select {
	case <-terminated:
		time.Sleep(*saving)
	case <-time.After(*lifetime):
	}
}

// writeReport locks a file for as long as the process lives, and only then looks for the locks of others.
// So of any two containers that overlap in time, at least one reports the other; no clock is involved.
func writeReport(name string) {
	stem := filepath.Join(reports, name)
	own, err := syscall.Open(stem+".lock", syscall.O_CREAT|syscall.O_RDWR, 0o644)
	check(err)
	check(syscall.FcntlFlock(uintptr(own), syscall.F_SETLKW, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	result := report{Environment: map[string]string{}, Beside: []string{}}
	for _, path := range glob(filepath.Join(reports, "*.lock")) {
		if path != stem+".lock" && isLocked(path) {
			result.Beside = append(result.Beside, strings.TrimSuffix(filepath.Base(path), ".lock"))
		}
	}
	for _, variable := range os.Environ() {
		key, value, _ := strings.Cut(variable, "=")
		result.Environment[key] = value
	}
	if result.Files = glob("/dev/nvidia*", "/usr/bin/nvidia-smi"); len(result.Files) > 0 {
		result.CUDA = useGPU()
	}
	text, err := json.Marshal(result)
	check(err)
	check(os.WriteFile(stem+".part", text, 0o644))
	check(os.Rename(stem+".part", stem+".json"))
}

// useGPU returns once use-gpu has its memory or has failed. The memory stays taken until the container ends.
func useGPU() []string {
	command := exec.Command("/use-gpu")
	// Unlike those of os.Pipe, these descriptors are not closed by the garbage collector.
	var input [2]int
	check(syscall.Pipe2(input[:], syscall.O_CLOEXEC))
	command.Stdin = os.NewFile(uintptr(input[0]), "input")
	output, err := command.StdoutPipe()
	check(err)
	command.Stderr = command.Stdout
	if err := command.Start(); err != nil {
		return []string{err.Error()}
	}
	text, err := io.ReadAll(output)
	check(err)
	return strings.FieldsFunc(string(text), func(one rune) bool { return one == '\n' })
}

func glob(patterns ...string) []string {
	found := []string{}
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		check(err)
		found = append(found, paths...)
	}
	return found
}

func isLocked(path string) bool {
	file, err := os.Open(path)
	check(err)
	defer file.Close()
	lock := syscall.Flock_t{Type: syscall.F_RDLCK}
	check(syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock))
	return lock.Type != syscall.F_UNLCK
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
