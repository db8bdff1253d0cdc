package history

// JobLibrary is a library for job queues, of which a fix can name the settings.
type JobLibrary string

// These are all such libraries.
const (
	Celery JobLibrary = "Celery"
	BullMQ JobLibrary = "BullMQ"
	RQ     JobLibrary = "RQ"
	Asynq  JobLibrary = "asynq"
)
