# Summaries of a list of numbers.

def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;

# A number with three significant digits, and commas between the thousands.
def short:
  if . >= 1000 then
    pow(10; (log10 | floor) - 2) as $unit | (. / $unit | round) * $unit | tostring
    | until(test("[0-9]{4}") | not; sub("(?<head>[0-9])(?<tail>[0-9]{3}(,|$))"; "\(.head),\(.tail)"))
  else
    (if . >= 100 then 1 elif . >= 10 then 10 else 100 end) as $scale | (. * $scale | round) / $scale | tostring
  end;

def median_and_range: "\(median | short) (\(min | short) to \(max | short))";
