// The load generator for etcd: closed-loop clients over clientv3, ordered about by lines of JSON on standard input and answering with lines of JSON,
// exactly as its counterpart seedraft-load.ts does. What is measured, and how, must stay the same in both.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.uber.org/zap"
)

type order struct {
	Do          string   `json:"do"`
	Endpoints   []string `json:"endpoints"`
	Connections int      `json:"connections"`
	Clients     int      `json:"clients"`
	Keys        int      `json:"keys"`
	Bytes       int      `json:"bytes"`
	From        int      `json:"from"`
	ReadShare   float64  `json:"readShare"`
	WarmMs      int      `json:"warmMs"`
	MeasureMs   int      `json:"measureMs"`
	Pid         int      `json:"pid"`
	Signal      string   `json:"signal"`
}

const (
	callTimeout = 10 * time.Second
	// A disk that is filled may pause for a while.
	fillTimeout  = 2 * time.Minute
	outageProbe  = 5 * time.Millisecond
	outageWithin = 30 * time.Second
)

// Of the size that the order names.
var value string

func main() {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var o order
		must(json.Unmarshal(lines.Bytes(), &o))
		value = string(make([]byte, o.Bytes))
		switch o.Do {
		case "leader":
			answer(map[string]interface{}{"leader": leader(o)})
		case "fill":
			fill(o)
			answer(map[string]interface{}{})
		case "puts", "unshared puts", "gets", "mixed95", "mixed50":
			answer(throughput(o))
		case "failover":
			answer(failover(o))
		}
	}
}

// The client address of the member that leads; "" while not all members answer and agree.
func leader(o order) string {
	client := dial(o)
	defer client.Close()
	found, address := uint64(0), ""
	for n, endpoint := range o.Endpoints {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		status, err := client.Status(ctx, endpoint)
		cancel()
		if err != nil || status.Leader == 0 || n > 0 && status.Leader != found {
			return ""
		}
		found = status.Leader
		if found == status.Header.MemberId {
			address = endpoint
		}
	}
	return address
}

// Every key once, so that each get finds a value. Several transactions are on their way.
func fill(o order) {
	client := dial(o)
	defer client.Close()
	const chunk = 100
	var next atomic.Int64
	next.Store(int64(o.From))
	var loops sync.WaitGroup
	for loop := 0; loop < 8; loop++ {
		loops.Add(1)
		go func() {
			defer loops.Done()
			for from := int(next.Add(chunk)) - chunk; from < o.Keys; from = int(next.Add(chunk)) - chunk {
				puts := make([]clientv3.Op, 0, chunk)
				for n := from; n < from+chunk && n < o.Keys; n++ {
					puts = append(puts, clientv3.OpPut(key(n), value))
				}
				ctx, cancel := context.WithTimeout(context.Background(), fillTimeout)
				_, err := client.Txn(ctx).Then(puts...).Commit()
				cancel()
				must(err)
			}
		}()
	}
	loops.Wait()
}

// Each loop draws other keys, also in a later measurement: otherwise a cache would have them all.
var loopsBegun atomic.Int64

// Returns a function that draws an operation and the number of its key. A mixed load has the Zipfian keys of mixed-load.ts.
func operations(o order) func(*rand.Rand) (string, int) {
	if o.ReadShare == 0 {
		return func(draw *rand.Rand) (string, int) { return o.Do, draw.Intn(o.Keys) }
	}
	const exponent, scatter = 0.99, 15485863
	sums, total := make([]float64, o.Keys), 0.0
	for rank := range sums {
		total += math.Pow(float64(rank+1), -exponent)
		sums[rank] = total
	}
	return func(draw *rand.Rand) (string, int) {
		drawn := sort.SearchFloat64s(sums, draw.Float64()*total) * scatter % o.Keys
		if draw.Float64() < o.ReadShare {
			return "gets", drawn
		}
		return "puts", drawn
	}
}

func throughput(o order) interface{} {
	clients := make([]*clientv3.Client, o.Connections)
	for n := range clients {
		clients[n] = dial(o)
		defer clients[n].Close()
	}
	next := operations(o)
	var isMeasured, isOver atomic.Bool
	var failed atomic.Int64
	latencies := make([][]float64, o.Clients)
	var loops sync.WaitGroup
	for n := 0; n < o.Clients; n++ {
		loops.Add(1)
		go func(n int, client *clientv3.Client) {
			defer loops.Done()
			draw := rand.New(rand.NewSource(loopsBegun.Add(1)))
			for !isOver.Load() {
				began := time.Now()
				what, drawn := next(draw)
				if err := call(client, what, key(drawn)); err != nil {
					failed.Add(1)
				} else if isMeasured.Load() && !isOver.Load() {
					latencies[n] = append(latencies[n], time.Since(began).Seconds()*1000)
				}
			}
		}(n, clients[n%len(clients)])
	}
	time.Sleep(time.Duration(o.WarmMs) * time.Millisecond)
	answer(map[string]interface{}{"event": "begin"})
	cpuBefore, began := cpuSeconds(), time.Now()
	isMeasured.Store(true)
	time.Sleep(time.Duration(o.MeasureMs) * time.Millisecond)
	isOver.Store(true)
	seconds, cpu := time.Since(began).Seconds(), cpuSeconds()-cpuBefore
	answer(map[string]interface{}{"event": "end"})
	loops.Wait()
	all := []float64{}
	for _, some := range latencies {
		all = append(all, some...)
	}
	sort.Float64s(all)
	return map[string]interface{}{
		"perSecond": float64(len(all)) / seconds,
		"p50":       quantile(all, 0.5),
		"p99":       quantile(all, 0.99),
		"cores":     cpu / seconds,
		"failed":    failed.Load(),
	}
}

// Signals the leader, then starts a write every few milliseconds. Returns the time until the first of them succeeds.
func failover(o order) interface{} {
	client := dial(o)
	defer client.Close()
	for n := 0; n < 20; n++ {
		must(call(client, "puts", key(n)))
		time.Sleep(10 * time.Millisecond)
	}
	signal := syscall.SIGKILL
	if o.Signal == "SIGSTOP" {
		signal = syscall.SIGSTOP
	}
	must(syscall.Kill(o.Pid, signal))
	began := time.Now()
	done := make(chan float64, 1)
	probe := time.NewTicker(outageProbe)
	defer probe.Stop()
	for n := 0; ; n++ {
		select {
		case ms := <-done:
			return map[string]interface{}{"milliseconds": ms}
		case <-probe.C:
			if time.Since(began) > outageWithin {
				must(fmt.Errorf("no write succeeded within %v of %s", outageWithin, o.Signal))
			}
			go func(n int) {
				if call(client, "puts", key(n%o.Keys)) == nil {
					select {
					case done <- time.Since(began).Seconds() * 1000:
					default:
					}
				}
			}(n)
		}
	}
}

func call(client *clientv3.Client, what string, key string) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if what != "gets" {
		_, err := client.Put(ctx, key, value)
		return err
	}
	found, err := client.Get(ctx, key)
	if err == nil && len(found.Kvs) != 1 {
		return fmt.Errorf("%s is not there", key)
	}
	return err
}

func dial(o order) *clientv3.Client {
	quiet := zap.NewProductionConfig()
	quiet.Level.SetLevel(zap.ErrorLevel)
	client, err := clientv3.New(clientv3.Config{Endpoints: o.Endpoints, DialTimeout: 5 * time.Second, LogConfig: &quiet})
	must(err)
	return client
}

func key(n int) string { return fmt.Sprintf("key%06d", n) }

func quantile(sorted []float64, q float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[int(q*float64(len(sorted)-1))]
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	of := func(t syscall.Timeval) float64 { return float64(t.Sec) + float64(t.Usec)/1e6 }
	return of(usage.Utime) + of(usage.Stime)
}

func answer(value interface{}) {
	text, err := json.Marshal(value)
	must(err)
	fmt.Println(string(text))
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
