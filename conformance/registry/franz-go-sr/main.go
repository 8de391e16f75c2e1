// The program of franz-go's client, which has no serializers. ../cases.ts describes the argument and the output.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func check(holds bool, what string) {
	if !holds {
		log.Fatal("it does not hold that " + what)
	}
}

func main() {
	var task struct{ URL, Prefix, Schemas string }
	check(json.Unmarshal([]byte(os.Args[1]), &task) == nil, "the argument is JSON")
	client, ctx := must(sr.NewClient(sr.URLs(task.URL))), context.Background()
	check(len(must(client.SupportedTypes(ctx))) == 3, "there are three types")
	names := map[sr.SchemaType][2]string{
		sr.TypeAvro:     {"avsc", "shop.Customer"},
		sr.TypeProtobuf: {"proto", "customer.proto"},
		sr.TypeJSON:     {"json", "customer.json"},
	}
	for kind, name := range names {
		read := func(file string) string {
			return string(must(os.ReadFile(filepath.Join(task.Schemas, file+"."+name[0]))))
		}
		part, whole := task.Prefix+"/customer "+name[0], task.Prefix+"/order "+name[0]
		must(client.CreateSchema(ctx, part, sr.Schema{Schema: read("customer"), Type: kind}))
		references := []sr.SchemaReference{{Name: name[1], Subject: part, Version: 1}}
		schema := sr.Schema{Schema: read("order"), Type: kind, References: references}
		created := must(client.CreateSchema(ctx, whole, schema))
		check(created.Version == 1 && created.Type == kind, "the first version has its type")
		check(must(client.LookupSchema(ctx, whole, schema)).ID == created.ID, "a look-up finds the id")
		check(slices.Equal(must(client.SchemaByID(ctx, created.ID)).References, references), "references are kept")
		check(len(must(client.SchemaReferences(ctx, part, 1))) == 1, "the part is referenced")
		level := sr.SetCompatibility{Level: sr.CompatFullTransitive}
		check(client.SetCompatibility(ctx, level, whole)[0].Err == nil, "the level is set")
		check(client.Compatibility(ctx, whole)[0].Level == level.Level, "the level is read")
		check(must(client.CheckCompatibility(ctx, whole, -1, schema)).Is, "a schema is compatible with itself")
		var refusal *sr.ResponseError
		_, err := client.DeleteSubject(ctx, part, sr.SoftDelete)
		check(errors.As(err, &refusal) && refusal.ErrorCode == 42206, "a referenced subject stays")
		must(client.DeleteSubject(ctx, whole, sr.SoftDelete))
		must(client.DeleteSubject(ctx, whole, sr.HardDelete))
		check(!slices.Contains(must(client.Subjects(sr.WithParams(ctx, sr.ShowDeleted))), whole), "it is gone")
		check(client.SetMode(ctx, sr.ModeReadOnly, part)[0].Mode == sr.ModeReadOnly, "the mode is set")
		check(client.ResetMode(ctx, part)[0].Err == nil, "the mode is reset")
	}
	fmt.Println("{}")
}
