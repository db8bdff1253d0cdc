//go:build linux && !go1.28

#include "textflag.h"

GLOBL realClock<>(SB), NOPTR, $8
GLOBL skippedAddress<>(SB), NOPTR, $8
GLOBL leftOutNanos<>(SB), NOPTR, $8

TEXT ·clockFunction(SB), NOSPLIT, $0-8
	MOVQ	runtime·vdsoClockgettimeSym(SB), AX
	MOVQ	AX, ret+0(FP)
	RET

TEXT ·shiftClockFunction(SB), NOSPLIT, $0-16
	MOVQ	skipped+0(FP), AX
	MOVQ	AX, skippedAddress<>(SB)
	MOVQ	leftOut+8(FP), AX
	MOVQ	AX, leftOutNanos<>(SB)
	MOVQ	runtime·vdsoClockgettimeSym(SB), AX
	MOVQ	AX, realClock<>(SB)
	LEAQ	shiftedClock<>(SB), AX
	MOVQ	AX, runtime·vdsoClockgettimeSym(SB)
	RET

// The runtime calls this as the C function clock_gettime, with the address of the seconds and nanoseconds in SI.
TEXT shiftedClock<>(SB), NOSPLIT|NOFRAME, $0
	PUSHQ	SI	// this also aligns the stack
	MOVQ	realClock<>(SB), AX
	CALL	AX
	POPQ	SI
	MOVQ	skippedAddress<>(SB), AX
	MOVQ	(AX), AX
	MOVQ	leftOutNanos<>(SB), CX
	SUBQ	CX, AX
	ADDQ	8(SI), AX
	XORL	DX, DX
	MOVQ	$1000000000, CX
	DIVQ	CX
	ADDQ	AX, (SI)
	MOVQ	DX, 8(SI)
	XORL	AX, AX
	RET
