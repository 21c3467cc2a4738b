# On a tag: tests and builds a release, attaches its files to the tag, and serves the apt and dnf trees from GitHub Pages.
# The secret SIGNING_KEY is a secret RSA key without a passphrase, as `gpg --armor --export-secret-keys` prints it.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  pages: write
  id-token: write

jobs:
  tests:
    uses: ./.github/workflows/more.yml
    permissions:
      contents: read

  release:
    needs: tests
    runs-on: ubuntu-24.04
    environment: github-pages
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Compare the tag with the program's version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Import the key
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
        run: gpg --batch --import <<<"$SIGNING_KEY"
      - name: Build
        run: make dist KEY="$(gpg --with-colons --list-secret-keys | awk -F':' '$1 == "fpr" { print $10; exit }')"
      - name: Attach the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file CHANGELOG.md target/dist/rocketmq-agent* target/dist/SHA256SUMS*
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/dist
      - uses: actions/deploy-pages@v4
