// Posts an event: post.mjs URL ID BODY.
const [url, eventId, body] = process.argv.slice(2);
const response = await fetch(url, { method: 'POST', headers: { 'Event-Id': eventId }, body });
process.exit(response.ok ? 0 : 1);
