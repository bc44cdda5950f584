// The loads of Program.cs through Go's client, with the same arguments and output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const callers, watches = 100, 10000

var (
	ctx   = context.Background()
	value = strings.Repeat("x", 256)
	done  atomic.Int64
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: clientv3 ENDPOINT put|get|watch SECONDS")
	}
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]}))
	load, length := os.Args[2], must(time.ParseDuration(os.Args[3]+"s"))
	for i := 0; i < callers; i++ {
		must(client.Put(ctx, fmt.Sprint("key/", i), value))
	}
	if load == "watch" {
		startWatches(client)
	} else {
		for i := 0; i < callers; i++ {
			go call(client, load, fmt.Sprint("key/", i))
		}
	}

	time.Sleep(time.Second)
	cpuBefore, _ := usage()
	before, start := done.Load(), time.Now()
	time.Sleep(length)
	count := float64(done.Load() - before)
	cpu, megabytes := usage()
	fmt.Printf("%.0f %.1f %d\n", count/time.Since(start).Seconds(), (cpu-cpuBefore)/count, megabytes)
}

func call(client *clientv3.Client, load, key string) {
	for {
		if load == "put" {
			must(client.Put(ctx, key, value))
		} else {
			must(client.Get(ctx, key))
		}
		done.Add(1)
	}
}

func startWatches(client *clientv3.Client) {
	reported := make(chan bool)
	from := clientv3.WithRev(must(client.Put(ctx, "watched", value)).Header.Revision + 1)
	for i := 0; i < watches; i++ {
		responses := client.Watch(ctx, "watched", from)
		go func() {
			for response := range responses {
				if done.Add(int64(len(must(response.Events, response.Err()))))%watches == 0 {
					reported <- true
				}
			}
		}()
	}
	write := func() {
		must(client.Put(ctx, "watched", value))
		<-reported
	}
	write()
	go func() {
		for {
			write()
		}
	}()
}

func usage() (cpuMicroseconds float64, peakMegabytes int64) {
	var used syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return float64(used.Utime.Nano()+used.Stime.Nano()) / 1000, used.Maxrss >> 10
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}
