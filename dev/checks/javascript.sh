#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Lints and type-checks the client for pages, and the typed modules and scripts. Needs
# Debian's eslint and node-typescript.
set -euo pipefail
cd "$(dirname "$0")/../.."
client=Sources/HubGateway/client.js
dashboard=$(echo Sources/HubAdmin/Dashboard/{caller,editor,entities,secrets,timeline}.js)

# A Node.js that is not Debian's does not look for Debian's modules.
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    $client $dashboard
tsc --noEmit --allowJs --checkJs --strict --skipLibCheck --typeRoots dev/checks --target es2019 --lib es2019,dom $client
tsc --noEmit --allowJs --strict --skipLibCheck --typeRoots dev/checks --target es2020 --lib es2020,dom,dom.iterable $dashboard

# The hooks for React, and their tests.
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    Sources/HubGateway/react.js
tsc --project dev/checks/hooks-tsconfig.json
NODE_PATH=/usr/share/nodejs node dev/checks/hooks.mjs

# The starter's page, against the client's types.
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    Examples/starter/public/app.js
tsc --project Examples/starter/jsconfig.json

# The page in React, against the starter's types. It is linted as JavaScript, so it can have no type of its own. Only
# tsc sees which components are used.
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    --parser-options '{ecmaFeatures: {jsx: true}}' --rule 'no-unused-vars: off' Examples/react-page/src/main.tsx
page=$(mktemp -d)
trap 'rm -rf "$page"' EXIT
mkdir -p "$page/src/hub"
cp Examples/react-page/{package,tsconfig}.json "$page"
cp Examples/react-page/src/main.tsx "$page/src"
cp Examples/starter/types/* Sources/HubGateway/TypeScript/react.d.ts "$page/src/hub"
tsc --project "$page"

# The agent's page, against its own calls. ESLint cannot read types, so it gets what tsc makes of the page.
agent=$page/agent
mkdir -p "$agent/web/hub"
cp Examples/agent/{package,tsconfig}.json "$agent"
cp Examples/agent/web/main.tsx "$agent/web"
cp Examples/starter/types/* Sources/HubGateway/TypeScript/react.d.ts "$agent/web/hub"
cp Examples/agent/web/hub/api.d.ts "$agent/web/hub"
tsc --project "$agent" --noEmit false --jsx preserve --target es2020
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    --parser-options '{ecmaVersion: 2020, ecmaFeatures: {jsx: true}}' --rule '{no-unused-vars: off, max-len: off}' \
    --stdin < "$agent/web/main.jsx"

# The declarations that the command `typescript` writes, against the scripts that they describe.
tsc --project dev/checks/declarations-tsconfig.json

# The typed scripts.
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    --env node --parser-options ecmaVersion:2020 dev/nodes/{fox,greedy}.mjs
tsc --noEmit --allowJs --checkJs --strict --typeRoots dev/checks --target es2020 --lib es2020,dom dev/checks/node.d.ts \
    dev/nodes/{fox,greedy}.mjs

# The tests of the hooks and of optimistic updates. Their parameters need no types.
tests="dev/checks/hooks.mjs dev/browser/optimistic.mjs"
NODE_PATH=/usr/share/nodejs eslint --no-eslintrc --config dev/checks/eslint.json --format unix --max-warnings 0 \
    --env node --parser-options ecmaVersion:2022 $tests
tsc --noEmit --allowJs --strict --noImplicitAny false --skipLibCheck --typeRoots dev/checks --target es2022 \
    --module node16 --moduleResolution node16 --lib es2022,dom,dom.iterable dev/checks/node.d.ts \
    dev/browser/optimistic-page.d.ts $tests
