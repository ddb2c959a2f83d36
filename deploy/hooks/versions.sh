# shellcheck shell=bash
# Tells which of two versions of a secret or certificate is the newer. A certificate is a PEM or PFX file in base64.
need openssl

decode() { printf '%s' "$1" | tr -d ' \r\n' | openssl base64 -d -A; }
digest() { printf '%s' "$1" | openssl dgst -sha256 -r | cut -c1-16; }
public_key() { decode "$1" | openssl pkey -pubout 2>/dev/null; }
certified_key() { decode "$1" | openssl x509 -noout -pubkey 2>/dev/null; }

# digest_of VARIABLE...
digest_of() {
  local name text=''
  for name; do
    text+="$name=${!name-}"$'\n'
  done
  digest "$text"
}

# is_unchanged VARIABLE...: whether they are as this environment last provisioned them. If the vault differs then, it is newer.
is_unchanged() { [[ ${BATON_PROVISIONED_DIGESTS-} == *"$(digest_of "$@")"* ]]; }

# OpenSSL 3 needs -legacy for the ciphers of older PFX files.
leaf() {
  openssl x509 < <(decode "$1") ||
    decode "$1" | openssl pkcs12 -passin pass: -nokeys -clcerts ||
    decode "$1" | openssl pkcs12 -passin pass: -nokeys -clcerts -legacy
} 2>/dev/null

# date_of CERTIFICATE start|end: in a form that sorts, or nothing if it is no certificate. The date command is not portable.
date_of() {
  { leaf "$1" | openssl x509 -noout "-$2date" 2>/dev/null || true; } |
    awk -F '[= ]+' '{ printf "%s-%02d-%02d %s", $5, (index("JanFebMarAprMayJunJulAugSepOctNovDec", $2) + 2) / 3, $3, $4 }'
}

# renews NEW OLD: whether NEW neither starts nor ends before OLD. One date is not enough, because lifetimes differ.
renews() {
  local edge new old
  for edge in start end; do
    new=$(date_of "$1" $edge) old=$(date_of "$2" $edge)
    [[ -n $new && -n $old && ! $new < $old ]] || return 1
  done
}
