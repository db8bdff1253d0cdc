package service

// These labels of [Service.Tell] are about one start of the service. All other lines stay true when it is started again.
const (
	LabelStep    = "watch"
	LabelFailure = "failed"
	LabelRetry   = "again"
)

// LabelSupplied is for what the service has got while it runs.
const LabelSupplied = "found"
