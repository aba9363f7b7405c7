// The provider for Terraform and OpenTofu. docs/guides/terraform.md in the repository describes its use.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/providerserver"

	"quorate.example/terraform-provider-quorate/internal/provider"
)

const address = "quorate.example/quorate/quorate"

// Set by the linker in a release.
var version = "dev"

func main() {
	quorate := provider.New(version)

	err := providerserver.Serve(context.Background(), quorate.Instance, providerserver.ServeOpts{Address: address})
	quorate.Close()

	if err != nil {
		log.Fatal(err)
	}
}
