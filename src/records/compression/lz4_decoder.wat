;; Decompresses blocks of LZ4. `npm run build -- wat` compiles this file into lz4_decoder.ts.
(module
  ;; lz4_memory.ts lays it out. Output and input need 32 bytes of room after them: copies go in steps of up to 32 bytes.
  ;; It never grows: after one ArrayBuffer is detached, V8 compiles all code with buffers again, and makes it slower.
  (memory (export "memory") 196 196)

  ;; Decompresses the block at [$at, $end) to $out, and returns the position after the result. Returns -1 if the block is
  ;; invalid or its result goes beyond $limit. Matches reach back to $window.
  (func (export "decode")
    (param $at i32) (param $end i32) (param $window i32) (param $out i32) (param $limit i32) (result i32)
    (local $token i32) (local $count i32) (local $byte i32) (local $from i32) (local $offset i32) (local $stop i32)
    (loop $sequence
      (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const -1))))
      (local.set $token (i32.load8_u (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 1)))

      ;; The literals. 15 in the token means that more bytes of the length follow.
      (local.set $count (i32.shr_u (local.get $token) (i32.const 4)))
      (if (i32.eq (local.get $count) (i32.const 15)) (then
        (loop $longer
          (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const -1))))
          (local.set $byte (i32.load8_u (local.get $at)))
          (local.set $at (i32.add (local.get $at) (i32.const 1)))
          (local.set $count (i32.add (local.get $count) (local.get $byte)))
          (br_if $longer (i32.eq (local.get $byte) (i32.const 255))))))
      (if (i32.gt_u (local.get $count) (i32.sub (local.get $end) (local.get $at)))
        (then (return (i32.const -1))))
      (if (i32.gt_u (local.get $count) (i32.sub (local.get $limit) (local.get $out)))
        (then (return (i32.const -1))))
      (local.set $from (local.get $at))
      (local.set $at (i32.add (local.get $at) (local.get $count)))
      (local.set $stop (i32.add (local.get $out) (local.get $count)))
      (loop $copy
        (v128.store (local.get $out) (v128.load (local.get $from)))
        (v128.store offset=16 (local.get $out) (v128.load offset=16 (local.get $from)))
        (local.set $from (i32.add (local.get $from) (i32.const 32)))
        (local.set $out (i32.add (local.get $out) (i32.const 32)))
        (br_if $copy (i32.lt_u (local.get $out) (local.get $stop))))
      (local.set $out (local.get $stop))
      ;; The last sequence has no match.
      (if (i32.eq (local.get $at) (local.get $end)) (then (return (local.get $out))))

      ;; The match.
      (if (i32.lt_u (i32.sub (local.get $end) (local.get $at)) (i32.const 2)) (then (return (i32.const -1))))
      (local.set $offset (i32.load16_u align=1 (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 2)))
      (local.set $count (i32.and (local.get $token) (i32.const 15)))
      (if (i32.eq (local.get $count) (i32.const 15)) (then
        (loop $longer
          (if (i32.ge_u (local.get $at) (local.get $end)) (then (return (i32.const -1))))
          (local.set $byte (i32.load8_u (local.get $at)))
          (local.set $at (i32.add (local.get $at) (i32.const 1)))
          (local.set $count (i32.add (local.get $count) (local.get $byte)))
          (br_if $longer (i32.eq (local.get $byte) (i32.const 255))))))
      (local.set $count (i32.add (local.get $count) (i32.const 4)))
      (if (i32.eqz (local.get $offset)) (then (return (i32.const -1))))
      (if (i32.gt_u (local.get $offset) (i32.sub (local.get $out) (local.get $window)))
        (then (return (i32.const -1))))
      (if (i32.gt_u (local.get $count) (i32.sub (local.get $limit) (local.get $out)))
        (then (return (i32.const -1))))
      (local.set $from (i32.sub (local.get $out) (local.get $offset)))
      (local.set $stop (i32.add (local.get $out) (local.get $count)))
      ;; The match repeats what it writes itself within 8 bytes. So write 8 bytes one by one, and go on from as many
      ;; repetitions before the end as take 8 bytes or more.
      (if (i32.lt_u (local.get $offset) (i32.const 8)) (then
        (local.set $count (i32.const 8))
        (loop $copy
          (i32.store8 (local.get $out) (i32.load8_u (local.get $from)))
          (local.set $from (i32.add (local.get $from) (i32.const 1)))
          (local.set $out (i32.add (local.get $out) (i32.const 1)))
          (br_if $copy (local.tee $count (i32.sub (local.get $count) (i32.const 1)))))
        (local.set $from (i32.sub (local.get $out) (i32.mul (local.get $offset)
          (i32.div_u (i32.add (local.get $offset) (i32.const 7)) (local.get $offset)))))))
      (loop $copy
        (i64.store align=1 (local.get $out) (i64.load align=1 (local.get $from)))
        (local.set $from (i32.add (local.get $from) (i32.const 8)))
        (local.set $out (i32.add (local.get $out) (i32.const 8)))
        (br_if $copy (i32.lt_u (local.get $out) (local.get $stop))))
      (local.set $out (local.get $stop))
      (br $sequence))
    (unreachable)))
