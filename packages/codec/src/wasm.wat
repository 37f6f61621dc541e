;; The inner loops of CRC32C (crc32c.ts) and of the 64-bit hash (hash64.ts). This file is the source
;; of wasm-bytes.ts; test/codec/wasm.system.test.ts checks that the two agree and says how to
;; update.
;;
;; Memory is one page, filled by wasm.ts:
;;   0 to 16383       16 CRC tables of 256 words each
;;   16384 to 65535   the input, one chunk at a time
;;
;; Both loops run at least once, so the input must not be empty.
(module
  (memory (export "memory") 1)

  ;; Continues a CRC remainder over [at, end), 16 bytes per iteration (slicing-by-16).
  (func (export "crc") (param $at i32) (param $end i32) (param $crc i32) (result i32)
    (local $w0 i32) (local $w1 i32) (local $w2 i32) (local $w3 i32)
    (loop $next
      (local.set $w0 (i32.xor (i32.load align=1 (local.get $at)) (local.get $crc)))
      (local.set $w1 (i32.load offset=4 align=1 (local.get $at)))
      (local.set $w2 (i32.load offset=8 align=1 (local.get $at)))
      (local.set $w3 (i32.load offset=12 align=1 (local.get $at)))

      ;; The new remainder is the XOR of 16 lookups. A byte with k bytes after it uses table k, at
      ;; offset 1024 * k. The shift and the mask extract the byte and multiply it by 4.

      ;; Bytes 0 to 3: tables 15 to 12.
      (i32.load offset=15360 align=1
        (i32.and (i32.shl (local.get $w0) (i32.const 2)) (i32.const 0x3fc)))
      (i32.load offset=14336 align=1
        (i32.and (i32.shr_u (local.get $w0) (i32.const 6)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=13312 align=1
        (i32.and (i32.shr_u (local.get $w0) (i32.const 14)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=12288 align=1
        (i32.and (i32.shr_u (local.get $w0) (i32.const 22)) (i32.const 0x3fc)))
      i32.xor

      ;; Bytes 4 to 7: tables 11 to 8.
      (i32.load offset=11264 align=1
        (i32.and (i32.shl (local.get $w1) (i32.const 2)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=10240 align=1
        (i32.and (i32.shr_u (local.get $w1) (i32.const 6)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=9216 align=1
        (i32.and (i32.shr_u (local.get $w1) (i32.const 14)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=8192 align=1
        (i32.and (i32.shr_u (local.get $w1) (i32.const 22)) (i32.const 0x3fc)))
      i32.xor

      ;; Bytes 8 to 11: tables 7 to 4.
      (i32.load offset=7168 align=1
        (i32.and (i32.shl (local.get $w2) (i32.const 2)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=6144 align=1
        (i32.and (i32.shr_u (local.get $w2) (i32.const 6)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=5120 align=1
        (i32.and (i32.shr_u (local.get $w2) (i32.const 14)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=4096 align=1
        (i32.and (i32.shr_u (local.get $w2) (i32.const 22)) (i32.const 0x3fc)))
      i32.xor

      ;; Bytes 12 to 15: tables 3 to 0.
      (i32.load offset=3072 align=1
        (i32.and (i32.shl (local.get $w3) (i32.const 2)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=2048 align=1
        (i32.and (i32.shr_u (local.get $w3) (i32.const 6)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=1024 align=1
        (i32.and (i32.shr_u (local.get $w3) (i32.const 14)) (i32.const 0x3fc)))
      i32.xor
      (i32.load offset=0 align=1
        (i32.and (i32.shr_u (local.get $w3) (i32.const 22)) (i32.const 0x3fc)))
      i32.xor

      local.set $crc

      (local.tee $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $end))))
    (local.get $crc))

  ;; Applies `Hash64.word` to each word of [at, end). Returns hi, and stores lo at address 16384.
  (func (export "fold") (param $at i32) (param $end i32) (param $hi i32) (param $lo i32)
    (result i32)
    (local $word i32)
    (loop $next
      (local.tee $word (i32.load align=1 (local.get $at)))
      (i32.mul (i32.const 0xcc9e2d51))
      (i32.rotl (i32.const 15))
      (i32.mul (i32.const 0x2545f491))
      (i32.xor (local.get $hi))
      (i32.rotl (i32.const 13))
      (i32.mul (i32.const 5))
      (i32.add (i32.const 0x6ab9d291))
      local.set $hi

      local.get $word
      (i32.mul (i32.const 0x9e3779b1))
      (i32.rotl (i32.const 16))
      (i32.mul (i32.const 0x85ebca77))
      (i32.xor (local.get $lo))
      (i32.rotl (i32.const 17))
      (i32.mul (i32.const 9))
      (i32.add (i32.const 0x38b34ae5))
      local.set $lo

      (local.tee $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $end))))
    (i32.store align=1 (i32.const 16384) (local.get $lo))
    (local.get $hi)))
