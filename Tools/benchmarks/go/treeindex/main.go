// treeindex puts etcd's index behind the JSON lines of `assay keyindex check`.
package main

import (
	"log"
	"os"

	"go.etcd.io/etcd/mvcc"
)

func main() {
	if err := mvcc.ServeIndex(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}
