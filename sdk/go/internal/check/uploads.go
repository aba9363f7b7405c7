package check

import "net/http"

// RemoveUploads deletes the temporary files of a copied request. The server knows only those of the original.
func RemoveUploads(copied, original *http.Request) {
	if form := copied.MultipartForm; form != nil && form != original.MultipartForm {
		form.RemoveAll()
	}
}
