package main

import "hollowcast"

// hollowcastTrials uses the calls of the guide. Each takes the current state, as a request does.
func hollowcastTrials[Whole summed](form string, consumer *hollowcast.Consumer, asked questions) []trial {
	number := hollowcast.NewField("number")
	return []trial{
		{"three", form, 1, func(at int) int { return get[Three](consumer, asked.keys[at]) }},
		{"last", form, 1, func(at int) int { return get[Last](consumer, asked.keys[at]) }},
		{"whole", form, 1, func(at int) int { return get[Whole](consumer, asked.keys[at]) }},
		{"batch", form, batchSize, func(at int) (sum int) {
			for _, record := range hollowcast.GetMany(consumer.State().Table("Item"), asked.keys[at:at+batchSize]) {
				sum += decodeThree(record)
			}
			return sum
		}},
		{"index", form, 1, func(at int) (sum int) {
			for three, err := range hollowcast.TableOf[Three](consumer.State(), "Item").Find("name", asked.names[at]) {
				sum += must(three, err).sum()
			}
			return sum
		}},
		{"scan", form, consumer.State().Table("Item").Len(), func(int) (sum int) {
			for record := range consumer.State().Table("Item").All() {
				if int(number.Of(record).Int()) > asked.limit {
					sum += decodeThree(record)
				}
			}
			return sum
		}},
	}
}

func get[T summed](consumer *hollowcast.Consumer, key string) int {
	value, _, err := hollowcast.TableOf[T](consumer.State(), "Item").Get(key)
	check(err)
	return value.sum()
}

func decodeThree(record hollowcast.Record) int {
	var three Three
	check(record.Decode(&three))
	return three.sum()
}
