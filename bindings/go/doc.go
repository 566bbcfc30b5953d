// Package hollowcast reads the records of a Hollowcast dataset from local memory, and keeps them up to date.
//
// A [Consumer] has an agent, which is the program hollowcast as a child process or a sidecar. The agent fetches and
// verifies each version, and this package maps its files. A lookup takes no lock and does not allocate.
//
// [Consumer.State] returns one version, which never changes. Its [Table]s find [Record]s, whose fields are [Value]s.
// All of these are safe for concurrent use and need not be closed: they stay valid for as long as they are reachable,
// also after the consumer is closed.
//
// To read several fields, use [TableOf], which copies them into your own struct in one pass.
package hollowcast
