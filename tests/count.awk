# Counts the tests in the output of test programs. With reasons=1, it also prints why tests were skipped, and names
# those that lacked something.
#
# A test that finds at run time that it cannot run prints "SKIPPED NAME: REASON", and the harness reports it as passed.

/^test result:/ { passed += $4; failed += $6; skipped += $8; has_results = 1 }

# With ran_slow=1 and ran_extra=1, another step has run these.
ran_slow && /^test .* ignored, slow;/ { skipped--; next }
ran_extra && /^test .* ignored, needs .*`make test-all` runs it/ { skipped--; next }

/^test .* \.\.\. ignored, / { sub(/^test .* \.\.\. ignored, /, ""); by_reason[$0]++ }

/^SKIPPED [^ ]*: / && !seen[FILENAME, $2]++ {
  left_out[substr($0, length("SKIPPED ") + 1)]
  sub(/^SKIPPED [^ ]*: /, ""); by_reason[$0]++; passed--; skipped++
}

END {
  if (reasons) {
    for (test in left_out) print "left out: " test | "sort"
    close("sort")
    for (reason in by_reason) printf "%4d skipped: %s\n", by_reason[reason], reason | "sort -k3"
    close("sort -k3")
  }
  if (has_results) printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
}
