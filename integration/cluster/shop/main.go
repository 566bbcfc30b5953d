// Shop has the programs that the trial on Kubernetes runs beside the chart.
//
//	shop serve URL     a user's service, which reads the dataset through the sidecar
//	shop load URL...   looks records up, and counts the failures
//	shop files FOLDER  serves files, as the source of a producer
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"hollowcast"
)

const address = ":8080"

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: shop serve URL | load URL... | files FOLDER")
	}
	var err error
	switch os.Args[1] {
	case "serve":
		err = serve(os.Args[2])
	case "load":
		err = load(os.Args[2:])
	default:
		err = http.ListenAndServe(address, http.FileServer(http.Dir(os.Args[2])))
	}
	if err != nil {
		log.Fatal(err)
	}
}

func serve(url string) error {
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	consumer, err := hollowcast.Open(running, url, hollowcast.Name("shop"), hollowcast.SortedIndex("by_title", "Item", "title"))
	if err != nil {
		return err
	}
	http.HandleFunc("/items/{id}", func(out http.ResponseWriter, request *http.Request) {
		item, found := consumer.State().Table("Item").Get(request.PathValue("id"))
		if !found {
			http.NotFound(out, request)
			return
		}
		_, _ = fmt.Fprintf(out, `{"id":%q,"edition":%q}`, item.Field("id").Text(), item.Field("edition").Text())
	})
	go func() { log.Fatal(http.ListenAndServe(address, nil)) }()
	<-running.Done()
	return consumer.Close()
}
