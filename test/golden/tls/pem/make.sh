#!/bin/sh
# Makes the files beside it with openssl 3. NAME.pem is one certificate; the keys protect nothing.
set -eu
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
: >"$work/index"
cat >"$work/ca.cnf" <<END
[ca]
default_ca = own
[own]
database = $work/index
new_certs_dir = $work
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
[any]
organizationName = optional
commonName = supplied
END

# NAME COMMON_NAME SIGNER EXTENSIONS [KEY [FROM [TO]]]
certify() {
  case ${5:-ec} in
    ec) openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1.key" ;;
    rsa) openssl genpkey -quiet -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -out "$1.key" ;;
  esac
  openssl req -new -key "$1.key" -subj "/O=Test/CN=$2" -out "$work/request"
  printf '%b\n' "$4" >"$work/extensions"
  if [ "$3" = "$1" ]; then signer=-selfsign; else signer="-cert $3.pem"; fi
  openssl ca -batch -notext -config "$work/ca.cnf" $signer -keyfile "$3.key" -in "$work/request" -extfile "$work/extensions" \
    -startdate "${6:-20200101000000Z}" -enddate "${7:-21300101000000Z}" -out "$1.pem" 2>"$work/said" || { cat "$work/said"; exit 1; }
}

authority='basicConstraints=critical,CA:true\nkeyUsage=critical,keyCertSign'
leaf='basicConstraints=CA:false'
local="$leaf\nsubjectAltName=DNS:localhost,DNS:server,DNS:*.wild.test,DNS:b*r.part.test,IP:127.0.0.1,IP:::1"

certify ca 'Test CA' ca "$authority"
certify other-ca 'Other CA' other-ca "$authority"
certify false-ca 'Test CA' false-ca "$authority"
certify intermediate 'Test Intermediate' ca "$authority"
certify old-intermediate 'Old Intermediate' ca "$authority" ec 20200101000000Z 20210101000000Z
certify server common.test ca "$local"
certify rsa-server common.test ca "$local" rsa
certify client client ca "$leaf"
certify common-name localhost ca "$leaf"
certify address-as-name 127.0.0.1 ca "$leaf"
certify server-only server-only ca "$local\nextendedKeyUsage=serverAuth"
certify expired expired ca "$local" ec 20200101000000Z 20210101000000Z
certify early early ca "$local" ec 21200101000000Z
certify deep deep intermediate "$local"
certify sibling sibling intermediate "$local"
certify orphan orphan old-intermediate "$local"
certify foreign foreign other-ca "$local"
certify forged client false-ca "$local\nauthorityKeyIdentifier=none"
certify by-leaf by-leaf client "$local"
certify self-signed self-signed self-signed "$local"
certify self-signed-twin self-signed self-signed-twin "$local"
certify simulation-ca 'Simulation CA' simulation-ca "$authority"
certify simulation broker simulation-ca "$leaf\nsubjectAltName=DNS:broker0,DNS:broker1,DNS:broker2,DNS:zk1,DNS:zk2,DNS:zk3"
openssl pkcs12 -export -inkey client.key -in client.pem -passout pass:secret -out client.p12
rm ca.key ./*-ca.key intermediate.key old-intermediate.key
chmod 644 ./*.key client.p12
