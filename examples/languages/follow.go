// Prints the price of the teapot in each version of a dataset.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"hollowcast"
)

type item struct{ Price float64 }

func show(_, state *hollowcast.State) {
	teapot, ok, err := hollowcast.TableOf[item](state, "Item").Get("T-1")
	if err != nil {
		log.Print(err)
	} else if ok {
		fmt.Printf("version %d: the teapot costs %v\n", state.Version(), teapot.Price)
	}
}

func main() {
	poll, require := hollowcast.Poll(100*time.Millisecond), hollowcast.RequireStruct[item]("Item")
	if _, err := hollowcast.Open(context.Background(), "./data/items", poll, require, hollowcast.OnChange(show)); err != nil {
		log.Fatal(err)
	}
	select {}
}
