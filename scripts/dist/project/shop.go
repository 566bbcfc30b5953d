// Prints the title of a record.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"hollowcast"
	_ "hollowcast/hollowcasttest"

	"shop/items"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	consumer, err := hollowcast.Open(ctx, os.Args[1], items.Require())
	if err != nil {
		log.Fatal(err)
	}
	defer consumer.Close()
	item, _ := items.NewItemTable(consumer.State()).Get("T-1")
	fmt.Println(item.Title())
}
