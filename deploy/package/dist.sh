#!/bin/sh
# Makes everything that is given to others, in dist/ (or DIST): for each architecture a tarball, a
# package for Debian and one for Red Hat, and a container image.
set -eu
go=${GO:-go}
next=$(sed -n 's/^const nextRelease = "\(.*\)"$/\1/p' cmd/starling/internal/cli/build.go)
version=$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null || git log -1 --date=format:%Y%m%d%H%M --format="$next-dev+%cd.%h")
number=$(printf %s "${version#v}" | tr - '~')
dist=${DIST:-dist}
rm -rf "$dist"
mkdir -p "$dist"
dist=$(cd "$dist" && pwd)
$go -C deploy/package/tools build -trimpath -o "$dist/.nfpm" github.com/goreleaser/nfpm/v2/cmd/nfpm
# build ARCHITECTURE: the program that starts quickly, and beside it the whole one, which also tells the
# manual and the completions where it can run.
build() {
	mkdir "$dist/.$1"
	export CGO_ENABLED=0 GOOS=linux GOARCH="$1"
	$go build -trimpath -ldflags "-s -w" -o "$dist/.$1/starling-node" ./cmd/starling
	$go build -trimpath -ldflags "-s -w" -tags client -o "$dist/.$1/starling" ./cmd/starling
	$go build -trimpath -ldflags "-s -w" -o "$dist/.$1/starling-as-user" ./cmd/starling-as-user
	unset GOOS GOARCH
}
here=$($go env GOHOSTARCH)
build "$here"
for arch in ${ARCHITECTURES:-amd64 arm64}; do
	name=starling-$version-linux-$arch
	[ "$arch" = "$here" ] || build "$arch"
	sh deploy/package/install.sh "$dist/.root-$arch" /usr "$dist/.$arch/starling" "$dist/.$here/starling"
	mkdir "$dist/$name"
	cp -R "$dist/.root-$arch/usr/." "$dist/$name/"
	tar -C "$dist" --owner=0 --group=0 --sort=name -czf "$dist/$name.tar.gz" "$name"
	rm -r "$dist/$name"
	for kind in deb rpm; do
		ARCH=$arch VERSION=$number ROOT=$dist/.root-$arch "$dist/.nfpm" package --config deploy/package/nfpm.yaml --packager $kind --target "$dist/"
	done
	$go run ./deploy/package/image -program "$dist/.$arch/starling-node" -arch "$arch" -tag "starling:$(printf %s "$version" | tr + -)" -out "$dist/$name-image.tar"
done
find "$dist" -mindepth 1 -maxdepth 1 -name ".*" -exec rm -r {} +
(cd "$dist" && sha256sum ./* >SHA256SUMS)
ls -l "$dist"
