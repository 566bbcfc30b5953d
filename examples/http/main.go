// Reads a record through `hollowcast serve`, with nothing but Go's standard library.
//
// Usage: go run main.go http://127.0.0.1:8080 airports Airport EDDF
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"net/url"
	"os"
)

// Airport has the fields that this program needs.
type Airport struct {
	Name    string
	City    string
	Country string
}

// get reads the record with a key, and the version that it is from. It returns nil if there is no such record.
func get[T any](service, dataset, typeName, key string) (record *T, version string, err error) {
	address, err := url.JoinPath(service, "api", dataset, typeName, url.PathEscape(key))
	if err != nil {
		return nil, "", err
	}
	answer, err := http.Get(address)
	if err != nil {
		return nil, "", err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusOK:
		record = new(T)
		return record, answer.Header.Get("Hollowcast-Version"), json.NewDecoder(answer.Body).Decode(record)
	case http.StatusNotFound:
		return nil, answer.Header.Get("Hollowcast-Version"), nil
	default:
		return nil, "", fmt.Errorf("%s answered %s", address, answer.Status)
	}
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: go run main.go URL DATASET TYPE KEY")
	}
	airport, version, err := get[Airport](os.Args[1], os.Args[2], os.Args[3], os.Args[4])
	switch {
	case err != nil:
		log.Fatal(err)
	case airport == nil:
		fmt.Printf("%s is missing in version %s\n", os.Args[4], version)
	default:
		fmt.Printf("%s in %s, %s, in version %s\n", airport.Name, airport.City, airport.Country, version)
	}
}
