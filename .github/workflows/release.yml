name: release
on:
  push:
    # Pre-release tags are excluded, because npm would publish them as "latest".
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
permissions:
  contents: read
defaults:
  run:
    # Naming the shell enables pipefail.
    shell: bash
concurrency:
  group: release
env:
  REGISTRY: ghcr.io
jobs:
  version:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      version: ${{ steps.names.outputs.version }}
      owner: ${{ steps.names.outputs.owner }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: names
        name: Check that the tag, the package and the chart have the same version
        env:
          TAG: ${{ github.ref_name }}
          OWNER: ${{ github.repository_owner }}
        run: |
          version=${TAG#v}
          test "$version" = "$(node -p 'require("./package.json").version')"
          grep -qx "version: $version" deploy/chart/Chart.yaml
          grep -qx "appVersion: $version" deploy/chart/Chart.yaml
          grep -qF "## [$version]" CHANGELOG.md
          {
            echo "version=$version"
            echo "owner=${OWNER,,}"
          } >>"$GITHUB_OUTPUT"
  test:
    needs: version
    uses: ./.github/workflows/test.yml
  image:
    needs: [version, test]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
      # Keyless signing uses this workflow's OIDC identity.
      id-token: write
    env:
      IMAGE: ghcr.io/${{ needs.version.outputs.owner }}/quorum-probe
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
      - uses: docker/setup-buildx-action@37fe631027851001ddb9b187196cc803df7f5f0e # v4.3.0
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ${{ env.REGISTRY }}
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - id: build
        uses: docker/build-push-action@53b7df96c91f9c12dcc8a07bcb9ccacbed38856a # v7.3.0
        with:
          context: .
          platforms: linux/amd64,linux/arm64
          push: true
          sbom: true
          provenance: mode=max
          tags: ${{ env.IMAGE }}:${{ needs.version.outputs.version }}
          build-args: |
            VERSION=${{ needs.version.outputs.version }}
            REVISION=${{ github.sha }}
      - id: rollout
        uses: docker/build-push-action@53b7df96c91f9c12dcc8a07bcb9ccacbed38856a # v7.3.0
        with:
          context: .
          target: rollout
          platforms: linux/amd64,linux/arm64
          push: true
          sbom: true
          provenance: mode=max
          tags: ${{ env.IMAGE }}-rollout:${{ needs.version.outputs.version }}
          build-args: |
            VERSION=${{ needs.version.outputs.version }}
            REVISION=${{ github.sha }}
      - name: Run the image on both architectures
        env:
          DIGEST: ${{ steps.build.outputs.digest }}
          VERSION: ${{ needs.version.outputs.version }}
        run: |
          for platform in linux/amd64 linux/arm64; do
            docker run --rm --pull always --platform "$platform" "$IMAGE@$DIGEST" version | grep -F "$VERSION"
            # Docker's classic image store cannot hold two platforms under one digest (moby/moby#43188).
            docker image rm "$IMAGE@$DIGEST"
          done
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - name: Sign the images by their digests
        env:
          DIGEST: ${{ steps.build.outputs.digest }}
          ROLLOUT_DIGEST: ${{ steps.rollout.outputs.digest }}
        run: cosign sign --yes --recursive "$IMAGE@$DIGEST" "$IMAGE-rollout@$ROLLOUT_DIGEST"
  chart:
    needs: [version, image]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      packages: write
      id-token: write
    env:
      OWNER: ${{ needs.version.outputs.owner }}
      VERSION: ${{ needs.version.outputs.version }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ${{ env.REGISTRY }}
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: Publish and sign the chart
        run: |
          helm package deploy/chart --destination packaged
          helm push "packaged/quorum-probe-$VERSION.tgz" "oci://$REGISTRY/$OWNER/charts" 2>&1 | tee pushed
          digest=$(sed -n 's/^Digest: //p' pushed)
          cosign sign --yes "$REGISTRY/$OWNER/charts/quorum-probe@$digest"
  npm:
    needs: [version, image]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      id-token: write
    env:
      OWNER: ${{ needs.version.outputs.owner }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          # The npm of this version supports trusted publishing, which needs no stored token.
          node-version: 26
          package-manager-cache: false
      - run: npm ci
      - name: Publish under the owner's scope
        # npm accepts a trusted publisher only for a package that already exists, so a maintainer
        # publishes the first version by hand.
        run: |
          name=@$OWNER/quorum-probe
          if ! npm view "$name" name; then
            echo "::error::npm cannot find $name. If this is the first release, publish it by hand. See Releasing in CONTRIBUTING.md."
            exit 1
          fi
          npm pkg set "name=$name" "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
          npm publish --provenance --access public
