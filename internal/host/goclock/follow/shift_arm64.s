//go:build linux && !go1.28

#include "textflag.h"

GLOBL realClock<>(SB), NOPTR, $8
GLOBL skippedAddress<>(SB), NOPTR, $8
GLOBL leftOutNanos<>(SB), NOPTR, $16 // by the id of the clock: 0 is the wall clock, and 1 the monotonic one

TEXT ·clockFunction(SB), NOSPLIT, $0-8
	MOVD	runtime·vdsoClockgettimeSym(SB), R0
	MOVD	R0, ret+0(FP)
	RET

TEXT ·shiftClockFunction(SB), NOSPLIT, $0-24
	MOVD	skipped+0(FP), R0
	MOVD	R0, skippedAddress<>(SB)
	MOVD	leftOutOfWall+8(FP), R0
	MOVD	R0, leftOutNanos<>(SB)
	MOVD	leftOutOfMonotonic+16(FP), R0
	MOVD	R0, leftOutNanos<>+8(SB)
	MOVD	$runtime·vdsoClockgettimeSym(SB), R1
	MOVD	(R1), R0
	MOVD	R0, realClock<>(SB)
	MOVD	$shiftedClock<>(SB), R0
	STLR	R0, (R1)
	RET

// The runtime calls this as the C function clock_gettime, with the address of the seconds and nanoseconds in R1.
// A frame of Go would keep a register below the stack pointer, where C code overwrites it.
TEXT shiftedClock<>(SB), NOSPLIT|NOFRAME, $0
	DMB	$0x9	// another thread may just have set the variables
	SUB	$32, RSP
	MOVD	R0, 16(RSP)
	STP	(R30, R1), (RSP)
	MOVD	$realClock<>(SB), R2
	MOVD	(R2), R2
	CALL	(R2)
	LDP	(RSP), (R30, R1)
	MOVD	16(RSP), R4
	ADD	$32, RSP
	MOVD	$skippedAddress<>(SB), R2
	MOVD	(R2), R2
	MOVD	(R2), R2
	MOVD	$leftOutNanos<>(SB), R3
	AND	$1, R4
	MOVD	(R3)(R4<<3), R3
	SUB	R3, R2
	LDP	(R1), (R4, R5)
	ADD	R2, R5
	MOVD	$1000000000, R3
	MUL	R3, R4	// the offset may be negative, but the whole time is not
	ADD	R4, R5
	UDIV	R3, R5, R4
	MUL	R3, R4, R6
	SUB	R6, R5
	STP	(R4, R5), (R1)
	RET
