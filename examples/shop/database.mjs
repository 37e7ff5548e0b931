// A minimal PostgreSQL client, so that the sample builds without npm. A real application would use the package `pg`.
import { createHash, createHmac, pbkdf2Sync, randomBytes } from "node:crypto";
import { connect } from "node:net";

const int16 = (value) => Buffer.from([value >> 8, value]);
const int32 = (value) => Buffer.from([value >> 24, value >> 16, value >> 8, value]);
const sized = (text) => Buffer.concat([int32(Buffer.byteLength(text)), Buffer.from(text)]);
const hmac = (key, text) => createHmac("sha256", key).update(text).digest();

function message(type, ...parts) {
	const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
	return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

/** Yields the type and the body of each message from the server. */
async function* messagesOf(socket) {
	let pending = Buffer.alloc(0);

	for await (const chunk of socket) {
		pending = Buffer.concat([pending, chunk]);
		while (pending.length >= 5 && pending.length > pending.readInt32BE(1)) {
			const end = pending.readInt32BE(1) + 1;
			yield [String.fromCharCode(pending[0]), pending.subarray(5, end)];
			pending = pending.subarray(end);
		}
	}
}

/** Returns the client's response to a SCRAM-SHA-256 challenge (RFC 5802). */
function scramResponse(password, greeting, challenge) {
	const [nonce, salt, rounds] = challenge.split(",").map((field) => field.slice(2));
	const salted = pbkdf2Sync(password, Buffer.from(salt, "base64"), Number(rounds), 32, "sha256");
	const key = hmac(salted, "Client Key");

	const response = `c=biws,r=${nonce}`;
	const signature = hmac(createHash("sha256").update(key).digest(), `${greeting},${challenge},${response}`);
	return `${response},p=${key.map((byte, at) => byte ^ signature[at]).toString("base64")}`;
}

/** Returns the messages Parse, Bind, Execute and Sync. */
function statement(sql, values) {
	return Buffer.concat([
		message("P", `\0${sql}\0`, int16(0)),
		message("B", "\0\0", int16(0), int16(values.length), ...values.map(sized), int16(0)),
		message("E", "\0", int32(0)),
		message("S"),
	]);
}

function parseRow(body) {
	const row = [];
	for (let at = 2; at < body.length; ) {
		const length = body.readInt32BE(at);
		row.push(length < 0 ? null : body.toString("utf8", at + 4, at + 4 + length));
		at += 4 + Math.max(length, 0);
	}
	return row;
}

/** Runs one statement on a new connection to DATABASE_URL, and returns its rows as arrays of strings. */
export async function query(sql, values = []) {
	const { hostname, port, username, password, pathname } = new URL(process.env.DATABASE_URL);
	const socket = connect({ host: hostname, port: Number(port || 5432), noDelay: true });
	socket.setTimeout(20_000, () => socket.destroy(new Error("the database does not respond")));
	socket.write(message("", int16(3), int16(0), `user\0${username}\0database\0${pathname.slice(1)}\0\0`));

	const greeting = `n=,r=${randomBytes(18).toString("base64")}`;
	const authentication = {
		10: () => message("p", "SCRAM-SHA-256\0", sized(`n,,${greeting}`)),
		11: (challenge) => message("p", scramResponse(decodeURIComponent(password), greeting, challenge)),
		12: () => "",
		0: () => statement(sql, values),
	};

	const rows = [];
	let isComplete = false;
	for await (const [type, body] of messagesOf(socket)) {
		if (type === "R") socket.write(authentication[body.readInt32BE(0)](body.toString("utf8", 4)));
		if (type === "E") throw new Error(/\0M([^\0]*)/.exec(body.toString())[1]);
		if (type === "D") rows.push(parseRow(body));
		if (type === "C") isComplete = true;
		if (type === "Z" && isComplete) socket.write(message("X"));
	}

	if (!isComplete) throw new Error("the database closed the connection");
	return rows;
}
