# The environment of a page's script (BASH_ENV; run-page.ts).
export NO_COLOR=1 PATH="$PAGE_FOLDER/node_modules/.bin:$PATH"
set -eEo pipefail
trap 'code=$?; echo "${0##*/}, line $LINENO: exit code $code" >&2; tail -n 50 "$TMPDIR"/terminal.* >&2 2>/dev/null' ERR

# Real npx would search the registry for what is not here.
npx() { command "$@"; }

# Packages that a page installs must already be present; `npm run packing` tests real installs.
# The repository's own scripts are run by .ci/run.
npm() {
  case "$1" in
    install | i) shift ;;
    run) [ "$2" != dev ] || command npm --silent "$@"; return ;;
    ci | test) return ;;
    *) command npm "$@"; return ;;
  esac
  for name; do
    case "$name" in -*) continue ;; *.tgz | git+*) name=seedraft ;; ?*@*) name="${name%@*}" ;; esac
    [ -e "$PAGE_FOLDER/node_modules/$name" ] || { echo "$name is not installed in the repository" >&2; return 1; }
  done
}

# ended CODE EXPECTED
ended() { [ "$1" = "$2" ] || { echo "exit code $1; the page says $2" >&2; exit 1; }; }

# put FILE <TEXT
put() { mkdir -p "$(dirname "$1")"; cat >"$1"; }

# apply FILE <DIFF: the diff has one hunk without a header, which must match in exactly one place.
apply() {
  local diff text old new
  diff="$(cat)" text="$(cat "$1")"
  old="$(sed -n 's/^[ -]//p' <<<"$diff")" new="$(sed -n 's/^[ +]//p' <<<"$diff")"
  [[ $text == *"$old"* && $text != *"$old"*"$old"* ]] || { echo "the diff does not fit $1" >&2; return 1; }
  printf '%s\n' "${text%%"$old"*}$new${text#*"$old"}" >"$1"
}

# clone <COMMANDS: they need a clone of the repository, and scripts/readme.mjs runs them.
clone() { :; }

# terminal <COMMANDS: runs them in the background, and returns at their first output on stdout.
# `seedraft serve` only logs to stderr, so for it the first line there counts.
terminal() {
  local commands out first; commands="$(cat)" out="$(mktemp "$TMPDIR/terminal.XXXX")"
  case "$commands" in *'seedraft serve '*) first="$out.log" ;; *) first="$out" ;; esac
  bash -c "$commands" terminal >"$out" 2>"$out.log" &
  until [ -s "$first" ]; do kill -0 $! || { cat "$out.log" >&2; return 1; }; sleep 0.05; done
}
export -f npx npm
