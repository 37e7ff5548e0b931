// The sample application of the guides. It reads its settings from the environment, and knows nothing about disco.
//
//   node shop.mjs web       serves the front page and the uploads on port 5000
//   node shop.mjs work      computes the checksums of new uploads
//   node shop.mjs migrate   creates the table, and exits
import { createHash, timingSafeEqual } from "node:crypto";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { query } from "./database.mjs";

const version = 1;
const maxUploadBytes = 1024 * 1024;
const { CURRENCY: currency = "", UPLOAD_PASSWORD: uploadPassword } = process.env;

/** Creates the schema. It is idempotent because it runs on every machine, and it waits for the database to start. */
async function migrate() {
	const schema = "create table if not exists uploads (name text primary key, content bytea not null, checksum text)";
	const deadline = Date.now() + 60_000;

	for (;;) {
		try {
			await query(schema);
			return;
		} catch (error) {
			if (Date.now() > deadline) throw error;
			console.error(`waiting for the database: ${error.message}`);
			await sleep(1000);
		}
	}
}

async function work() {
	process.on("SIGTERM", () => process.exit());

	for (;;) {
		const update = "update uploads set checksum = encode(sha256(content), 'hex') where checksum is null";
		await query(update).catch((error) => console.error(error.message));
		await sleep(2000);
	}
}

async function frontPage() {
	const [[uploads, processed]] = await query("select count(*), count(checksum) from uploads");
	return [200, `shop version ${version}, prices in ${currency}, uploads: ${uploads}, processed: ${processed}\n`];
}

async function download(name) {
	const [row] = await query("select encode(content, 'base64') from uploads where name = $1", [name]);
	return row ? [200, Buffer.from(row[0], "base64")] : [404, "not found\n"];
}

function mayUpload({ headers }) {
	const digest = (text) => createHash("sha256").update(text).digest();
	const expected = `Basic ${Buffer.from(`admin:${uploadPassword}`).toString("base64")}`;
	return Boolean(uploadPassword) && timingSafeEqual(digest(headers.authorization ?? ""), digest(expected));
}

/** Stores the file in the database and not in a volume, so that the replicas on all machines see it. */
async function upload(name, request) {
	if (!mayUpload(request)) return [401, "wrong password\n"];
	if (!(Number(request.headers["content-length"]) <= maxUploadBytes)) return [413, "the limit is 1 MiB\n"];

	const content = Buffer.concat(await request.toArray());
	const insert = `insert into uploads values ($1, decode($2, 'base64'))
		on conflict (name) do update set content = excluded.content, checksum = null`;
	await query(insert, [name, content.toString("base64")]);
	return [201, `stored ${name}\n`];
}

/** Returns the status and the body of the response. */
async function handle(request) {
	if (request.url === "/") return frontPage();

	const [, name] = /^\/uploads\/([\w.-]+)$/.exec(request.url) ?? [];
	if (name === undefined) return [404, "not found\n"];
	return request.method === "PUT" ? upload(name, request) : download(name);
}

function web() {
	if (!/^[A-Z]{3}$/.test(currency)) {
		console.error("CURRENCY must have three letters, such as EUR");
		process.exit(1);
	}

	const server = createServer(async (request, response) => {
		const [status, body] = await handle(request).catch((error) => {
			console.error(error.message);
			return [500, "internal error\n"];
		});
		response.writeHead(status, { "content-type": "text/plain", "x-content-type-options": "nosniff" }).end(body);
	});
	server.listen(5000, "0.0.0.0");

	// A graceful shutdown accepts requests until the balancer has noticed the signal, and then finishes those in flight.
	process.on("SIGTERM", () => setTimeout(() => server.close(), 500));
}

const command = { web, work, migrate }[process.argv[2]];
if (command === undefined) throw new Error("usage: node shop.mjs web|work|migrate");
await command();
