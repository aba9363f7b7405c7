# Where docker-compose.yml gets its image. Compose compiles a service with `build` whenever it cannot pull the image, so
# a published image needs a definition without it.

services:
  image:
    image: quorate:local
    build: ..

  image-published:
    image: ${QUORATE_IMAGE:-}
