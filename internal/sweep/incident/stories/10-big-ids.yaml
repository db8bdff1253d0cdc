version: 1
name: big-ids
story: The sequences cross 2^31, where a 32-bit integer ends, and 2^53, where a floating-point number starts to round.
symptoms:
  - integer out of range (22003), or nextval reached the maximum value of a sequence (2200H)
  - the relay marks another row than it has sent, or sends one row again and again
  - two events arrive with the same id
variants:
  - name: 32-bit
    sequences: 2147483645
    workload: &orders
      - place: {order: o1, customer: c1}
      - place: {order: o2, customer: c1}
      - bulk: {orders: 6}
      - place: {order: o3, customer: c2}
  - name: 53-bit
    sequences: 9007199254740990
    workload: *orders
