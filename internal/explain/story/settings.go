package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// nameSettingIn begins the fix for a job that has ended without its effect with the setting of its library.
// TestJobQueuesAfterAKilledWorker and TestJobQueuesOnRedis try each setting on the real library.
func (c consumerChecks) nameSettingIn(cause *Cause) {
	endsJob := slices.Contains([]string{ackBeforeEffect, ackAfterError, gaveUpAfterError, messageRejected, deadLettered}, cause.Name)
	if !endsJob || !c.lacksOutput || c.firstFault == nil {
		return
	}
	if setting := settingAgainstLoss(c.trace.view.Trial.JobLibrary, faults.Kind(c.firstFault.Fault.Do)); setting != "" {
		cause.Mend = setting + " " + cause.Mend
	}
}

func settingAgainstLoss(library history.JobLibrary, fault faults.Kind) string {
	endsWorker := fault.Traits().EndsProcess || fault == faults.KillChild
	switch {
	case library == history.Celery && endsWorker:
		return "In Celery, give the task acks_late=True and reject_on_worker_lost=True."
	case library == history.Celery:
		return "In Celery, give the task autoretry_for=(Exception,), retry_backoff=True and max_retries=None, and do not catch the error."
	case library == history.BullMQ && !endsWorker:
		return `In BullMQ, add the job with attempts: 1000 and backoff: {type: "exponential", delay: 500}, and do not catch the error.`
	case library == history.RQ:
		return "In RQ, enqueue the job with retry=Retry(max=100)."
	case library == history.Asynq:
		return "In asynq, leave MaxRetry at its default or raise it."
	}
	return ""
}
