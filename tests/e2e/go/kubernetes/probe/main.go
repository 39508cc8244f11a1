// Command probe is the only program of the test image. It reports what its container sees.
//
// Without arguments it is the pause process of a sandbox, or the init process of a node.
// "probe run [-for DURATION] [-ignore-sigterm]" writes a report into /reports and then waits.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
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
	stubborn := flags.Bool("ignore-sigterm", false, "run until killed")
	check(flags.Parse(os.Args[2:]))
	if *stubborn {
		terminated = nil
	}
	writeReport(fmt.Sprintf("%d-%s", time.Now().UnixNano(), os.Getenv("POD_UID")))
	select {
	case <-terminated:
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
	locks, err := filepath.Glob(filepath.Join(reports, "*.lock"))
	check(err)
	for _, path := range locks {
		if path != stem+".lock" && isLocked(path) {
			result.Beside = append(result.Beside, strings.TrimSuffix(filepath.Base(path), ".lock"))
		}
	}
	for _, variable := range os.Environ() {
		key, value, _ := strings.Cut(variable, "=")
		result.Environment[key] = value
	}
	text, err := json.Marshal(result)
	check(err)
	check(os.WriteFile(stem+".part", text, 0o644))
	check(os.Rename(stem+".part", stem+".json"))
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
