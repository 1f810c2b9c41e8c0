// franz-go as a worker of ../movers.ts, which says what one does.
//
// usage: mover BOOTSTRAP NAME NUMBER
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func live(bootstrap, name, number string) error {
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.TransactionalID(name+"-"+number), kgo.TransactionTimeout(15*time.Second),
		kgo.ConsumerGroup(name), kgo.SessionTimeout(4*time.Second), kgo.HeartbeatInterval(500*time.Millisecond),
		kgo.RebalanceTimeout(20*time.Second), kgo.MetadataMinAge(500*time.Millisecond),
		kgo.ConsumeTopics(name+"-in"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DefaultProduceTopic(name+"-out"))
	if err != nil {
		return err
	}
	defer session.Close()
	ctx := context.Background()
	// Aborts what the one before has left open, as the other clients do when they begin.
	if _, _, err := session.Client().ProducerID(ctx); err != nil {
		return err
	}
	for round := 1; ; round++ {
		fetches := session.PollFetches(ctx)
		fetches.EachError(func(topic string, partition int32, err error) { log.Println(topic, partition, err) })
		if fetches.NumRecords() == 0 {
			continue
		}
		if err := session.Begin(); err != nil {
			return err
		}
		isAborted := round%5 == 0
		var copies []*kgo.Record
		for _, r := range fetches.Records() {
			value := r.Value
			if isAborted {
				value = []byte("aborted")
			}
			copies = append(copies, &kgo.Record{Key: r.Value, Value: value})
		}
		failure := session.ProduceSync(ctx, copies...).FirstErr()
		time.Sleep(200 * time.Millisecond)
		// After an abort the session reads the same records again.
		if _, err := session.End(ctx, kgo.TransactionEndTry(!isAborted && failure == nil)); err != nil {
			return err
		}
	}
}

func main() {
	for {
		log.Println("begins anew after", live(os.Args[1], os.Args[2], os.Args[3]))
		time.Sleep(500 * time.Millisecond)
	}
}
