// leases ENDPOINTS: holds 10,000 leases of 10 s with Go's clientv3, over about 1,000 connections, until its input ends.
// It prints "ready" when it has them, and then the number of lost leases, and the p99 and the longest time of a renewal in ms.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
)

// A client connects to all three members.
const leases, clientCount, ttlSeconds = 10000, 334, 10

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect() *clientv3.Client {
	files := transport.TLSInfo{
		CertFile: os.Getenv("ETCDCTL_CERT"), KeyFile: os.Getenv("ETCDCTL_KEY"), TrustedCAFile: os.Getenv("ETCDCTL_CACERT"),
	}
	tls, err := files.ClientConfig()
	check(err)
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ","), TLS: tls})
	check(err)
	_, err = client.Get(context.Background(), "connected")
	check(err)
	return client
}

// hold counts a lease as lost when the server has ended it, or when the client has had no response for its whole life.
func hold(client *clientv3.Client, lost *int32) {
	lease, err := client.Grant(context.Background(), ttlSeconds)
	check(err)
	responses, err := client.KeepAlive(context.Background(), lease.ID)
	check(err)
	go func() {
		for range responses {
		}
		atomic.AddInt32(lost, 1)
	}()
}

// probe times 100 further renewals a second, because the client does not show when it sends its own.
func probe(clients []*clientv3.Client, running context.Context) (milliseconds []float64) {
	lease, err := clients[0].Grant(running, 3600)
	check(err)
	times, count := make(chan time.Duration), 0
	for ticks := time.Tick(10 * time.Millisecond); running.Err() == nil; count++ {
		go func(client *clientv3.Client, due time.Time) {
			for {
				if _, err := client.KeepAliveOnce(context.Background(), lease.ID); err == nil {
					break
				}
			}
			times <- time.Since(due)
		}(clients[count%len(clients)], <-ticks)
	}
	for ; count > 0; count-- {
		milliseconds = append(milliseconds, (<-times).Seconds()*1000)
	}
	sort.Float64s(milliseconds)
	return milliseconds
}

func main() {
	var lost int32
	var granting sync.WaitGroup
	clients := make([]*clientv3.Client, clientCount)
	for i := range clients {
		clients[i] = connect()
	}
	for i := range clients {
		granting.Add(1)
		go func(first int) {
			defer granting.Done()
			for n := first; n < leases; n += clientCount {
				hold(clients[first], &lost)
			}
		}(i)
	}
	granting.Wait()
	fmt.Println("ready")
	running, stop := context.WithCancel(context.Background())
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		check(err)
		stop()
	}()
	times := probe(clients, running)
	fmt.Printf("%d %.0f %.0f\n", atomic.LoadInt32(&lost), times[len(times)*99/100], times[len(times)-1])
}
