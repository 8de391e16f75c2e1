/* The image's health check: /health/ready, or an open port if the node has no HTTP listener. */
const fs = require('node:fs');

/** A node writes this file when it has started (src/cli/node/in_image.ts). */
const HEALTH_FILE = '/dev/shm/odradek-health.json';

function end(isHealthy, text) {
  console.log(text);
  process.exit(isHealthy ? 0 : 1);
}

if (!fs.existsSync(HEALTH_FILE)) end(false, 'The node has not started: its log tells what it waits for');
const { protocol, host, port } = JSON.parse(fs.readFileSync(HEALTH_FILE, 'utf8'));
const address = { host: ['', '0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host, port };
// The certificate is for the node's public name, and the request has no secret.
const request = { ...address, path: '/health/ready', rejectUnauthorized: false };
const connection =
  protocol === 'tcp'
    ? require('node:net').connect(address, () => end(true, `Port ${port} is open`))
    : require(`node:${protocol}`).get(request, async response => {
        end(response.statusCode === 200, (await response.toArray()).join(''));
      });
connection.on('error', error => end(false, error.message));
