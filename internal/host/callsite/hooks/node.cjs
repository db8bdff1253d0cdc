// Writes the stack of each write to a socket into outboxtest's journal. See journal.go for the format.
'use strict';
const asyncHooks = require('async_hooks');
const fs = require('fs');
const { findSourceMap, SourceMap, syncBuiltinESMExports } = require('module');
const net = require('net');
const path = require('path');
const stream = require('stream');
const { fileURLToPath } = require('url');
const vm = require('vm');

/** @typedef {{file: string, line: number, compiled?: string}} Frame */
/** @typedef {{sites: NodeJS.CallSite[], id?: string}} Origin */

const JOURNAL = process.env.OUTBOXTEST_JOURNAL;
const MAX_DATA_BYTES = 16 << 10;
const MAX_FRAMES = 100;
// A socket or a timer outlives the call that made it, and later works for other callers.
const CONTINUATIONS = new Set(['PROMISE', 'TickObject', 'Immediate', 'Microtask']);

/** @type {WeakMap<object, Origin>} The keys are continuations, and chunks that wait in a stream. */
const origins = new WeakMap();
/** @type {Map<string, {code: string, lineOffset: number, map?: SourceMap | null, isRewritten?: boolean}>} The files that a test runner has compiled by itself. */
const scripts = new Map();
let originCount = 0;
let hasJournal = false;

/** @returns {boolean} */
function isRecording() {
  return hasJournal || (hasJournal = fs.existsSync(JOURNAL));
}

/** @returns {NodeJS.CallSite[]} the current stack without Node and the dependencies */
function ownSites() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, sites) => sites, stackTraceLimit: MAX_FRAMES });
  const { stack } = new Error();
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return (Array.isArray(stack) ? stack : []).filter((site) => {
    const file = site.getFileName() || '';
    return /^(\/|file:)/.test(file) && !/\/node_modules\//.test(file) && file !== __filename;
  });
}

/**
 * Pools write from a later tick, whose stack has lost the caller. Such a tick inherits the origin of the code that scheduled it.
 * @returns {Origin} It has an id only if the current stack does not confirm it.
 */
function currentOrigin() {
  const sites = ownSites();
  const inherited = origins.get(asyncHooks.executionAsyncResource());
  if (!inherited || sites.some((site) => !site.isAsync())) return { sites };
  const [first] = inherited.sites;
  const isAwaited = sites.some((site) => site.getFileName() === first.getFileName() && site.getLineNumber() === first.getLineNumber());
  return isAwaited ? { sites: inherited.sites } : inherited;
}

/** @param {string} name @returns {string} */
function toPath(name) {
  return name.startsWith('file:') ? fileURLToPath(name) : name.replace(/^webpack:\/\/[^/]*\//, `${process.cwd()}/`);
}

/** @param {unknown} code @param {string | {filename?: string, lineOffset?: number} | undefined} options */
function noteScript(code, options) {
  const { filename, lineOffset = 0 } = typeof options === 'string' ? { filename: options } : options || {};
  if (typeof code === 'string' && filename && !filename.includes('/node_modules/')) scripts.set(filename, { code, lineOffset });
}

/** @param {string} code @returns {SourceMap | null} */
function inlineMapOf(code) {
  const found = [...code.matchAll(/^\/\/# sourceMappingURL=data:[^,]*base64,([\w+/=]+)/gm)].pop();
  try {
    return found ? new SourceMap(JSON.parse(Buffer.from(found[1], 'base64').toString())) : null;
  } catch {
    return null;
  }
}

/** Vitest 5 keeps its maps beside the code. @param {string} file @returns {SourceMap | null} */
function vitestMapOf(file) {
  try {
    return new SourceMap(globalThis.__vitest_worker__.evaluatedModules.getModuleSourceMapById(file).map);
  } catch {
    return null;
  }
}

/** @param {string} code @param {string} file @returns {boolean} whether a runner has at most wrapped the file */
function hasTextOf(code, file) {
  try {
    return code.includes(fs.readFileSync(file, 'utf8'));
  } catch {
    return false;
  }
}

/** @param {NodeJS.CallSite} site @returns {Frame[]} nothing for a line that a compiler has added */
function toFrames(site) {
  const file = toPath(site.getFileName());
  const script = scripts.get(site.getFileName());
  if (script && script.map === undefined) {
    script.map = inlineMapOf(script.code) || vitestMapOf(file);
    script.isRewritten = !hasTextOf(script.code, file);
  }
  const line = site.getLineNumber() - (script ? script.lineOffset : 0);
  const map = (script && script.map) || findSourceMap(site.getFileName());
  if (!map) {
    const keepsLines = /\.[cm]?js$/.test(file) || (process.features.typescript === 'strip' && !require.extensions['.ts']);
    return [{ file, line: keepsLines && !(script && script.isRewritten) ? line : 0 }];
  }
  const entry = map.findEntry(line - 1, site.getColumnNumber() - 1);
  if (entry.generatedLine !== line - 1 || !entry.originalSource) return [];
  return [{ file: path.resolve(path.dirname(file), toPath(entry.originalSource)), line: entry.originalLine + 1, compiled: file }];
}

/** @param {net.Socket} socket @param {Buffer} data @param {Origin} origin */
function record(socket, data, origin) {
  if (socket.connecting) {
    socket.prependOnceListener('connect', () => record(socket, data, origin));
  } else if (socket.localPort) {
    const entry = { kind: 'write', port: socket.localPort, data: data.toString('base64'), origin: origin.id, stack: origin.sites.flatMap(toFrames) };
    fs.appendFileSync(JOURNAL, `${JSON.stringify(entry)}\n`);
  }
}

/** @param {stream.Duplex} target @param {unknown} chunk @param {unknown} encoding */
function noteWrite(target, chunk, encoding) {
  if (target instanceof net.Socket) {
    const data = Buffer.from(chunk, typeof encoding === 'string' ? encoding : undefined);
    record(target, data.subarray(-MAX_DATA_BYTES), origins.get(chunk) || currentOrigin());
    origins.delete(chunk);
  } else if (target.writableObjectMode && Buffer.isBuffer(chunk)) {
    origins.set(chunk, currentOrigin()); // a queue of frames, such as a channel of amqplib
  }
}

const { write } = stream.Duplex.prototype;
stream.Duplex.prototype.write = function (...args) {
  if (isRecording()) noteWrite(this, args[0], args[1]);
  return write.apply(this, args);
};

// Jest and Vitest compile each file by themselves, so Node does not know its source map.
for (const [name, indexOfOptions] of [['runInThisContext', 1], ['compileFunction', 2]]) {
  vm[name] = new Proxy(vm[name], {
    apply(original, self, args) {
      noteScript(args[0], args[indexOfOptions]);
      return Reflect.apply(original, self, args);
    },
  });
}
vm.Script = new Proxy(vm.Script, {
  construct(original, args, derived) {
    noteScript(args[0], args[1]);
    return Reflect.construct(original, args, derived);
  },
});
syncBuiltinESMExports();

asyncHooks.createHook({
  init(_id, type, _trigger, resource) {
    if (!CONTINUATIONS.has(type) || !isRecording()) return;
    const { sites, id } = currentOrigin();
    if (sites.length > 0) origins.set(resource, { sites, id: id || `${process.pid}.${++originCount}` });
  },
}).enable();
