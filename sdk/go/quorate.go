// Package quorate protects an HTTP service with the rules of its API in Quorate, and gets tokens for calls to other APIs.
//
// Start with [Protect] or [NewTokenSource]. The module quorategrpc does the same for gRPC, and the package quoratetest
// has a test double.
package quorate

// Must returns the value, or panics if there is an error. Use it for settings when the program starts.
func Must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
