package kafkabroker

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	// dynamicQuorumFeature lets controllers join and leave. Kafka's storage tool leaves it off for a fixed list of
	// controllers, and no client depends on it.
	dynamicQuorumFeature = "kraft.version"
	// featureUpgrade is the type of a feature update that raises the level.
	featureUpgrade = 1
)

// enableFeatures raises each feature to the highest level that the broker supports, as Kafka's storage tool does
// for a new cluster. Without this, the consumer protocol, version 2 of transactions and share groups are off. The
// broker is asked for the levels, because they depend on its version, which the user can choose. The controller
// stores the levels, so they survive a restart.
func enableFeatures(ctx context.Context, client *kgo.Client) error {
	updates, err := missingFeatures(ctx, client)
	if err != nil || len(updates) == 0 {
		return err
	}
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.FeatureUpdates = updates
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
		return err
	}
	for _, result := range answer.Results { // only older brokers answer for each feature
		if err := kerr.ErrorForCode(result.ErrorCode); err != nil {
			return fmt.Errorf("%s: %w", result.Feature, err)
		}
	}
	// The broker learns the levels from the controller's log a moment later.
	for {
		if updates, err = missingFeatures(ctx, client); err != nil || len(updates) == 0 {
			return err
		}
		if err := sleepBeforeRetry(ctx); err != nil {
			return err
		}
	}
}

// missingFeatures returns an update for each feature that is below its highest level.
func missingFeatures(ctx context.Context, client *kgo.Client) (updates []kmsg.UpdateFeaturesRequestFeatureUpdate, err error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = server.ClientName, "1"
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	levelByFeature := map[string]int16{}
	for _, f := range answer.FinalizedFeatures {
		levelByFeature[f.Name] = f.MaxVersionLevel
	}
	for _, f := range answer.SupportedFeatures {
		if f.Name != dynamicQuorumFeature && levelByFeature[f.Name] < f.MaxVersion {
			updates = append(updates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: f.Name, MaxVersionLevel: f.MaxVersion, UpgradeType: featureUpgrade})
		}
	}
	return updates, kerr.ErrorForCode(answer.ErrorCode)
}
