// Service answers lookups of airports like `hollowcast serve`, but through the reader for Go.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"

	"hollowcast"
)

func main() {
	address := flag.String("listen", "127.0.0.1:8080", "address and port")
	poll := flag.Duration("poll", time.Minute, "time between polls of the store")
	flag.Parse()
	consumer, err := hollowcast.Open(context.Background(), flag.Arg(0), hollowcast.Name("go"), hollowcast.Poll(*poll))
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/api/airports/Airport/{icao}", func(out http.ResponseWriter, request *http.Request) {
		state := consumer.State()
		airport, found := state.Table("Airport").Get(request.PathValue("icao"))
		if !found {
			http.NotFound(out, request)
			return
		}
		out.Header().Set("Hollowcast-Version", fmt.Sprint(state.Version()))
		_ = json.NewEncoder(out).Encode(map[string]string{"name": airport.Field("name").Text()})
	})
	log.Fatal(http.ListenAndServe(*address, nil))
}
