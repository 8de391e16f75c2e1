;; Shortens bytes without changing their CRC-32C. `npm run wat` compiles this file into crc_fold.ts.
;;
;; x^5275 + x^4508 + x^2751 + 1 is a multiple of the checksum's polynomial, and so is its eighth power, whose exponents
;; count bytes. So a byte can be left out if it is XORed into the bytes 767, 2524 and 5275 places later.
;;
;; The memory has zeros at [0, 2917), the last 5275 folded bytes at [2917, 8192), and the next piece from 8192 on.
(module
  (memory (export "memory") 1)

  ;; Folds the piece of $count bytes, and keeps the last folded bytes. Up to 31 bytes after the piece are overwritten.
  (func (export "fold") (param $count i32)
    (local $at i32)
    (loop $next
      (v128.store offset=8192 (local.get $at)
        (v128.xor
          (v128.xor (v128.load offset=8192 (local.get $at)) (v128.load offset=7425 (local.get $at)))
          (v128.xor (v128.load offset=5668 (local.get $at)) (v128.load offset=2917 (local.get $at)))))
      (v128.store offset=8208 (local.get $at)
        (v128.xor
          (v128.xor (v128.load offset=8208 (local.get $at)) (v128.load offset=7441 (local.get $at)))
          (v128.xor (v128.load offset=5684 (local.get $at)) (v128.load offset=2933 (local.get $at)))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 32))) (local.get $count))))
    (memory.copy (i32.const 2917) (i32.add (local.get $count) (i32.const 2917)) (i32.const 5275)))

  ;; Writes the 5275 bytes that remain to 8192, and forgets the folded bytes. The remaining bytes are not left out, so
  ;; they are XORed out of each other again.
  (func (export "finish")
    (local $at i32)
    (loop $next
      (v128.store offset=8192 (local.get $at)
        (v128.xor
          (v128.load offset=2917 (local.get $at))
          (v128.xor (v128.load offset=2150 (local.get $at)) (v128.load offset=393 (local.get $at)))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 5275))))
    (memory.fill (i32.const 2917) (i32.const 0) (i32.const 5275))))
