#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Makes the certificates of a cluster with the openssl command: an authority once, then one certificate per node whose
# subject alternative name is the node's name.
#
#   dev/certs.sh DIRECTORY NODE...      certificates for the nodes, valid for 825 days
#   dev/certs.sh --bad DIRECTORY NODE   a good certificate for the node, and one of each sort that it refuses to start with
#   dev/certs.sh --tests                the committed certificates of Tests/HubTransportTests, bad ones among them
#
# DIRECTORY gets ca.pem and ca.key (kept if they are there) and, per node, NODE.pem and NODE.key. Keep ca.key off the
# nodes. A node is configured with NODE.pem, NODE.key and ca.pem.
set -eu

authority() { # directory, common name, first second, last second
    [ -f "$1/ca.key" ] || issue "$1" ca "$2" "$3" "$4" authority -selfsign -keyfile "$1/ca.key"
}

node() { # directory, file name, node name, first second, last second, extensions if others than usual
    issue "$1" "$2" "$3" "$4" "$5" "${6:-node}" -cert "$1/ca.pem" -keyfile "$1/ca.key"
}

# Creates one of each type of invalid certificate for a node.
bad() { # directory, node name
    node "$1" "$2-expired" "$2" 20200101000000Z 20210101000000Z
    node "$1" "$2-not-yet-valid" "$2" 21100101000000Z 21200101000000Z
    node "$1" "$2-wrong-name" x 20200101000000Z 21200101000000Z
    node "$1" "$2-server-only" "$2" 20200101000000Z 21200101000000Z server
    # Signed by an intermediate CA, without and with the intermediate's certificate appended.
    issue "$1" between between 20200101000000Z 21200101000000Z intermediate -cert "$1/ca.pem" -keyfile "$1/ca.key"
    issue "$1" "$2-no-intermediate" "$2" 20200101000000Z 21200101000000Z node \
        -cert "$1/between.pem" -keyfile "$1/between.key"
    cat "$1/$2-no-intermediate.pem" "$1/between.pem" > "$1/$2-whole-chain.pem"
    cp "$1/$2-no-intermediate.key" "$1/$2-whole-chain.key"
    rm "$1/between.pem" "$1/between.key"
    mkdir "$1/other"
    authority "$1/other" others 20200101000000Z 21200101000000Z
    node "$1/other" "$2" "$2" 20200101000000Z 21200101000000Z
    mv "$1/other/$2.pem" "$1/$2-wrong-authority.pem"
    mv "$1/other/$2.key" "$1/$2-wrong-authority.key"
    mv "$1/other/ca.pem" "$1/other-ca.pem"
    rm -r "$1/other"
}

# Makes NAME.key and NAME.pem by `openssl ca`, because only that can set both dates.
issue() { # directory, file name, subject, first second, last second, extensions, how to sign
    directory=$1 file=$2 subject=$3 first=$4 last=$5 extensions=$6
    shift 6
    work=$(mktemp -d)
    : > "$work/index"
    echo "unique_subject = no" > "$work/index.attr"
    openssl rand -hex 16 > "$work/serial"
    cat > "$work/ca.conf" <<CONF
[ca]
default_ca = here
[here]
database = $work/index
serial = $work/serial
new_certs_dir = $work
default_md = sha256
policy = any
[any]
commonName = optional
[authority]
basicConstraints = critical,CA:TRUE
keyUsage = critical,keyCertSign,cRLSign
subjectKeyIdentifier = hash
[intermediate]
basicConstraints = critical,CA:TRUE
keyUsage = critical,keyCertSign,cRLSign
[server]
basicConstraints = critical,CA:FALSE
keyUsage = critical,digitalSignature
extendedKeyUsage = serverAuth
subjectAltName = DNS:$subject
[node]
basicConstraints = critical,CA:FALSE
keyUsage = critical,digitalSignature
extendedKeyUsage = serverAuth,clientAuth
subjectAltName = DNS:$subject
CONF
    openssl ecparam -name prime256v1 -genkey -noout -out "$directory/$file.key"
    chmod 600 "$directory/$file.key"
    openssl req -new -key "$directory/$file.key" -subj "/CN=ProcessHub $extensions" -out "$work/request.pem"
    openssl ca -batch -notext -config "$work/ca.conf" -extensions "$extensions" "$@" \
        -startdate "$first" -enddate "$last" -in "$work/request.pem" -out "$directory/$file.pem" 2> "$work/log" ||
        { cat "$work/log" >&2; exit 1; }
    rm -rf "$work"
}

from_now() { # seconds
    date -u -d "@$(($(date +%s) + $1))" +%Y%m%d%H%M%SZ 2> /dev/null || date -u -r "$(($(date +%s) + $1))" +%Y%m%d%H%M%SZ
}

case "${1:-}" in
--tests)
    cd "$(dirname "$0")/../Tests/HubTransportTests/Certificates"
    rm -f ./*.pem ./*.key
    authority . tests 20200101000000Z 21200101000000Z
    for name in a b c d; do node . "$name" "$name" 20200101000000Z 21200101000000Z; done
    bad . b
    # Nothing else is ever issued by these authorities.
    rm ca.key
    chmod 644 ./*.key
    ;;
--bad)
    [ $# = 3 ] || exec "$0"
    mkdir -p "$2"
    authority "$2" cluster "$(from_now -300)" "$(from_now 315360000)"
    node "$2" "$3" "$3" "$(from_now -300)" "$(from_now 71280000)"
    bad "$2" "$3"
    ls "$2"/*.pem
    ;;
"" | -*)
    sed -n '3,13s/^# \{0,1\}//p' "$0"
    exit 64
    ;;
*)
    directory=$1
    shift
    mkdir -p "$directory"
    authority "$directory" cluster "$(from_now -300)" "$(from_now 315360000)"
    for name in "$@"; do
        node "$directory" "$name" "$name" "$(from_now -300)" "$(from_now 71280000)"
        echo "$directory/$name.pem"
    done
    ;;
esac
