# The seed draws a temporary state, such as a repair or a transfer, and faults that cause it in a
# calm cluster. Conditions then stay the same under writes, scans or silence.
name: steady
story: While a healthy majority exists, no temporary state may last, and elections must stay few.
swarm: all
steady: drawn
