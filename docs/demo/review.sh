#!/usr/bin/env bash
# Prints the first two screens of the guide to the review as SVG. A test takes them from a real terminal.
set -euo pipefail
awk '
  /^```/ && inside { if (++screens == 2) exit; inside = 0; screen[++rows] = "" }
  inside { screen[++rows] = $0 }
  /^```text$/ { inside = 1 }
  END {
    printf "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 710 %d\" font-family=\"Menlo, DejaVu Sans Mono, monospace\"", rows * 16 + 32
    print " font-size=\"14\" fill=\"#e6edf3\">\n<rect width=\"100%\" height=\"100%\" rx=\"8\" fill=\"#161b22\"/>"
    for (row = 1; row <= rows; row++) {
      text = screen[row]
      gsub(/&/, "\\&amp;", text)
      gsub(/</, "\\&lt;", text)
      gsub(/(─|│|┌|┐|└|┘)+/, "<tspan fill=\"#6e7681\">&</tspan>", text)
      printf "<text x=\"16\" y=\"%d\" xml:space=\"preserve\">%s</text>\n", row * 16 + 12, text
    }
    print "</svg>"
  }
' "$(dirname "$0")/../guides/review.md"
