name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  vulnerabilities:
    uses: ./.github/workflows/vulnerabilities.yml

  release:
    needs: [tests, vulnerabilities]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # the release and its archives
      packages: write # the image
    env:
      GH_TOKEN: ${{ github.token }}
      IMAGE: ghcr.io/${{ github.repository }}
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          fetch-depth: 0 # the go command takes the version from the tags
          persist-credentials: false
      - uses: actions/setup-go@v6.0.0
        with:
          go-version: "1.27" # go.mod names the oldest version that works, which lacks the security fixes
          check-latest: true
      - run: sudo apt-get update && sudo apt-get install -y gcc-aarch64-linux-gnu
      # It also tests the archive and the image. Nothing is published unless both find a lost event.
      - run: make release
      - name: Publish the image for both processors
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx create --use
          docker buildx build --platform linux/amd64,linux/arm64 --push \
            --tag "$IMAGE:$GITHUB_REF_NAME" --tag "$IMAGE:latest" dist/image
      - name: Publish the archives
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/*.tar.gz dist/checksums.txt
