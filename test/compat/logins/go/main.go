// franz-go makes the attempts of standard input (clients.ts), and prints a line for each.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type attempt struct {
	Id, Address, Protocol, Mechanism, Username, Password, Token, Ca, Identity, Version string
	LimitMs                                                                            int
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func optionsOf(a attempt) []kgo.Opt {
	options := []kgo.Opt{kgo.SeedBrokers(a.Address), kgo.FetchMaxWait(50 * time.Millisecond)}
	if strings.HasSuffix(a.Protocol, "SSL") {
		version := map[string]uint16{"TLSv1.1": tls.VersionTLS11, "TLSv1.2": tls.VersionTLS12}[a.Version]
		config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: version, MaxVersion: version}
		config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(a.Ca)))
		if a.Identity != "" {
			config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(a.Identity, a.Identity))}
		}
		options = append(options, kgo.DialTLSConfig(config))
	}
	if a.Mechanism != "" {
		options = append(options, kgo.SASL(map[string]sasl.Mechanism{
			"PLAIN":         plain.Auth{User: a.Username, Pass: a.Password}.AsMechanism(),
			"SCRAM-SHA-256": scram.Auth{User: a.Username, Pass: a.Password}.AsSha256Mechanism(),
			"SCRAM-SHA-512": scram.Auth{User: a.Username, Pass: a.Password}.AsSha512Mechanism(),
			"OAUTHBEARER":   oauth.Auth{Token: a.Token}.AsMechanism(),
		}[a.Mechanism]))
	}
	return options
}

func try(a attempt) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(a.LimitMs)*time.Millisecond)
	defer cancel()
	client := must(kgo.NewClient(optionsOf(a)...))
	defer client.Close()
	if err := client.Ping(ctx); err != nil {
		return err
	}
	written, err := client.ProduceSync(ctx, &kgo.Record{Topic: "logins", Value: []byte(a.Id)}).First()
	if err != nil {
		return err
	}
	from := map[string]map[int32]kgo.Offset{"logins": {0: kgo.NewOffset().At(written.Offset)}}
	reader := must(kgo.NewClient(append(optionsOf(a), kgo.ConsumePartitions(from))...))
	defer reader.Close()
	fetches := reader.PollRecords(ctx, 1)
	if err := fetches.Err(); err != nil {
		return err
	}
	if read := string(fetches.Records()[0].Value); read != a.Id {
		return fmt.Errorf("read %s", read)
	}
	return nil
}

func main() {
	var attempts []attempt
	if err := json.NewDecoder(os.Stdin).Decode(&attempts); err != nil {
		log.Fatal(err)
	}
	for _, a := range attempts {
		from, text := time.Now(), "served"
		if err := try(a); err != nil {
			text = err.Error()
		}
		line := map[string]any{"id": a.Id, "text": text, "ms": time.Since(from).Milliseconds()}
		fmt.Println(string(must(json.Marshal(line))))
	}
}
