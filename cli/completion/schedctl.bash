# Completion of schedctl for bash: source <(schedctl completion bash)
_schedctl() {
  local line=${COMP_LINE:0:COMP_POINT} word last=-1 i found
  local words=()
  # Bash also splits words at "=" and ":"; rejoin the parts that no space separates.
  for ((i = 0; i <= COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ $i == 0 || $line == [[:space:]]* ]]; then
      line=${line#"${line%%[![:space:]]*}"}
      words[++last]=
    fi
    ((${#word} > ${#line})) && word=$line
    words[last]+=$word
    line=${line#"$word"}
  done
  COMPREPLY=()
  while IFS= read -r found; do
    if [[ $found == :files ]]; then
      compopt -o default
      return
    fi
    found=${found%%$'\t'*}
    COMPREPLY+=("${found:${#words[last]}-${#2}}")
  done < <("${words[0]/#\~/$HOME}" __complete -- "${words[@]:1}" 2>/dev/null)
}
complete -o nosort -F _schedctl schedctl
