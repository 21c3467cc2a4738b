#!/usr/bin/env bash
# Checks Python, JavaScript, Go and Java, except the files in exempt.txt: these are older than the checks. A tool is
# installed only when its language has a file to check.
set -euo pipefail
cd "$(dirname "$0")/../.."
tools=target/tools

checked() { # PATTERN...: sets files, and fails if there are none
    mapfile -t files < <(git ls-files --cached --others --exclude-standard "$@" | grep -vxFf tests/lint/exempt.txt)
    [[ ${#files[@]} -gt 0 ]]
}

if checked '*.py'; then
    tests/setup.sh python_lint
    $tools/python/bin/ruff check --no-cache "${files[@]}"
fi
if checked '*.py' ':!tests'; then
    $tools/python/bin/mypy --strict --cache-dir=target/mypy "${files[@]}"
fi
if checked '*.js' '*.mjs'; then
    tests/setup.sh eslint
    $tools/eslint/node_modules/.bin/eslint --config $tools/eslint/eslint.config.mjs "${files[@]}"
fi
if checked '*.go'; then
    tests/setup.sh golang
    # go vet takes whole packages.
    dirname "${files[@]}" | sort -u | while read -r folder; do (cd "$folder" && go vet .); done
fi
if checked '*.java'; then
    tests/setup.sh checkstyle
    checkstyle -c tests/lint/checkstyle.xml "${files[@]}"
fi
