{{/* JVM options that divide the memory limit. The heap shrinks below 1 GiB, so that the JVM itself keeps 150 MiB. */}}
{{- define "millrace.memoryOptions" -}}
{{- with ((.Values.resources).limits).memory }}
  {{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
  {{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
  {{- $mib := div (mulf (trimSuffix $unit (toString .)) (get $units $unit)) 1048576 }}
  {{- if lt $mib 1 }}
    {{- fail (printf "resources.limits.memory: %v (expected: a size such as 1Gi)" .) }}
  {{- end }}
  {{- $percent := div (mul 100 (sub $mib (add 150 (div $mib 4)))) $mib | min 60 | max 25 }}
  {{- printf "-XX:MaxRAMPercentage=%d -XX:MaxDirectMemorySize=%dm" $percent (div $mib 4) }}
{{- end }}
{{- end }}
