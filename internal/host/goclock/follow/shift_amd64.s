//go:build linux && !go1.28

#include "textflag.h"

GLOBL realClock<>(SB), NOPTR, $8
GLOBL skippedAddress<>(SB), NOPTR, $8
GLOBL leftOutNanos<>(SB), NOPTR, $16 // by the id of the clock: 0 is the wall clock, and 1 the monotonic one

TEXT ·clockFunction(SB), NOSPLIT, $0-8
	MOVQ	runtime·vdsoClockgettimeSym(SB), AX
	MOVQ	AX, ret+0(FP)
	RET

TEXT ·shiftClockFunction(SB), NOSPLIT, $0-24
	MOVQ	skipped+0(FP), AX
	MOVQ	AX, skippedAddress<>(SB)
	MOVQ	leftOutOfWall+8(FP), AX
	MOVQ	AX, leftOutNanos<>(SB)
	MOVQ	leftOutOfMonotonic+16(FP), AX
	MOVQ	AX, leftOutNanos<>+8(SB)
	MOVQ	runtime·vdsoClockgettimeSym(SB), AX
	MOVQ	AX, realClock<>(SB)
	LEAQ	shiftedClock<>(SB), AX
	MOVQ	AX, runtime·vdsoClockgettimeSym(SB)
	RET

// The runtime calls this as the C function clock_gettime, with the address of the seconds and nanoseconds in SI.
TEXT shiftedClock<>(SB), NOSPLIT|NOFRAME, $0
	PUSHQ	SI
	PUSHQ	DI
	PUSHQ	DI	// this aligns the stack
	MOVQ	realClock<>(SB), AX
	CALL	AX
	POPQ	DI
	POPQ	DI
	POPQ	SI
	MOVQ	skippedAddress<>(SB), AX
	MOVQ	(AX), AX
	ANDL	$1, DI
	LEAQ	leftOutNanos<>(SB), CX
	SUBQ	(CX)(DI*8), AX
	IMUL3Q	$1000000000, (SI), CX	// the offset may be negative, but the whole time is not
	ADDQ	CX, AX
	ADDQ	8(SI), AX
	XORL	DX, DX
	MOVQ	$1000000000, CX
	DIVQ	CX
	MOVQ	AX, (SI)
	MOVQ	DX, 8(SI)
	XORL	AX, AX
	RET
