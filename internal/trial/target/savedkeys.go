package target

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// SavedKeys holds the keys of each Redis of a trial. It never changes.
type SavedKeys struct{ byServer map[string][]savedKey }

// IsEmpty reports whether no server had a key.
func (s SavedKeys) IsEmpty() bool {
	return len(slices.Concat(slices.Collect(maps.Values(s.byServer))...)) == 0
}

type savedKey struct {
	*keyContent
	// millisecondsLeft is 0 for a key that does not expire.
	millisecondsLeft int64
}

type keyContent struct {
	database   int
	name, dump string
}

// dumpKeysScript reads all databases below its argument at one moment.
const dumpKeysScript = `local found = {}
for db in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
  if tonumber(db) < tonumber(ARGV[1]) then
    redis.call('SELECT', db)
    for _, key in ipairs(redis.call('KEYS', '*')) do
      local dump, left = redis.call('DUMP', key), redis.call('PTTL', key)
      if dump and left ~= 0 then found[#found + 1] = {db, key, dump, math.max(left, 0)} end
    end
  end
end
return found`

// ownRedisServers leaves out a server that may be somebody else's, or that wants a password. The names are the same in each job.
func (l *Launcher) ownRedisServers(ctx context.Context, g *Group) (list []redisServer) {
	for _, s := range g.services.services() {
		if s.isRedis() && s.isRedisItself(ctx) {
			list = append(list, redisServer{name: manifest.ServiceKey(s.name), addr: s.addr, databaseCount: math.MaxInt32})
		}
	}
	add := func(name faults.Server, b broker.Broker) {
		if b.Descriptor().MayBeCache && b.IsManaged() {
			list = append(list, redisServer{name: string(name), addr: b.Addr(), databaseCount: databasesOfTarget})
		}
	}
	add(faults.Broker, l.Stack.Broker)
	for _, d := range slices.Concat(l.Destinations, g.LateDestinations()) {
		add(d.Server, d.running)
	}
	return list
}

// SaveKeys copies the keys of the destinations and of the group's side services. The result shares unchanged values with last.
func (l *Launcher) SaveKeys(ctx context.Context, g *Group, last SavedKeys) (_ SavedKeys, err error) {
	saved := SavedKeys{map[string][]savedKey{}}
	for _, server := range l.ownRedisServers(ctx, g) {
		if saved.byServer[server.name], err = server.dumpKeys(ctx, last.byServer[server.name]); err != nil {
			return SavedKeys{}, fmt.Errorf("save the keys of %s: %w", server.name, err)
		}
	}
	return saved, nil
}

func (r redisServer) dumpKeys(ctx context.Context, last []savedKey) ([]savedKey, error) {
	known := make(map[keyContent]*keyContent, len(last))
	for _, k := range last {
		known[*k.keyContent] = k.keyContent
	}
	rows, err := redis.Values(callRedis(ctx, r.addr, "EVAL", dumpKeysScript, 0, r.databaseCount))
	keys := make([]savedKey, len(rows))
	for i, row := range rows {
		var c keyContent
		columns, _ := row.([]any) // Scan reports a row without columns
		if _, err := redis.Scan(columns, &c.database, &c.name, &c.dump, &keys[i].millisecondsLeft); err != nil {
			return nil, err
		}
		if keys[i].keyContent = known[c]; keys[i].keyContent == nil {
			keys[i].keyContent = &c
		}
	}
	return keys, err
}

// restoreKeysScript takes four arguments for each key, and removes one that has no dump. A stream is only emptied, because its
// readers rely on their groups. A destination's log takes no RESTORE for a message.
const restoreKeysScript = `for i = 1, #ARGV, 4 do
  local key, dump = ARGV[i + 1], ARGV[i + 3]
  redis.call('SELECT', ARGV[i])
  if dump ~= '' then
    redis.call('RESTORE', key, ARGV[i + 2], dump, 'REPLACE')
  elseif redis.call('TYPE', key).ok == 'stream' then
    redis.call('XTRIM', key, 'MAXLEN', 0)
  else
    redis.call('DEL', key)
  end
end`

// RestoreKeys gives the servers exactly the saved keys, also while they are in use. Each key lives as long as it had left when it
// was saved.
func (l *Launcher) RestoreKeys(ctx context.Context, g *Group, saved SavedKeys) error {
	for _, server := range l.ownRedisServers(ctx, g) {
		if err := server.restoreKeys(ctx, saved.byServer[server.name]); err != nil {
			return fmt.Errorf("restore the keys of %s: %w", server.name, err)
		}
	}
	return nil
}

func (r redisServer) restoreKeys(ctx context.Context, wanted []savedKey) error {
	present, err := r.dumpKeys(ctx, nil)
	if err != nil {
		return err
	}
	presentByName := make(map[keyContent]savedKey, len(present))
	for _, k := range present {
		presentByName[keyContent{database: k.database, name: k.name}] = k
	}
	args := redis.Args{restoreKeysScript, 0}
	for _, k := range wanted {
		name := keyContent{database: k.database, name: k.name}
		if old, exists := presentByName[name]; !exists || old.dump != k.dump || old.millisecondsLeft != k.millisecondsLeft {
			args = args.Add(k.database, k.name, k.millisecondsLeft, k.dump)
		}
		delete(presentByName, name)
	}
	for name := range presentByName {
		args = args.Add(name.database, name.name, 0, "")
	}
	_, err = callRedis(ctx, r.addr, "EVAL", args...)
	return err
}

// WithMoved returns the keys for a target in which the named servers hold those of an earlier one.
func (s SavedKeys) WithMoved(oldNameByNew map[string]string) SavedKeys {
	moved := SavedKeys{map[string][]savedKey{}}
	maps.Copy(moved.byServer, s.byServer)
	for name, old := range oldNameByNew {
		moved.byServer[name] = s.byServer[old]
	}
	return moved
}
