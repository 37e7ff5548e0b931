import { expect, test } from "vitest";
import { settle } from "../../lib/env/testing/index.ts";
import { type Login, PasswordVerifier } from "./verifier.ts";

const login: Login = { client: "203.0.113.1", hash: "ada", passwordHex: "ff" };

test("the queue is bounded in all and for each client, and a known password passes it", async () => {
	let computed = 0;
	const verifier = new PasswordVerifier(async ({ passwordHex }) => {
		computed++;
		return passwordHex === "ff";
	});
	const verify = (client: string, passwordHex: string, hash = "ada") => verifier.verify({ client, hash, passwordHex });
	const admitted = async (results: readonly Promise<string>[]) =>
		(await Promise.all(results)).filter((result) => result !== "unknown").length;
	const numbers = Array.from({ length: 30 }, (_, at) => at + 10);

	expect([await admitted(numbers.map(() => verify("browser", "ff"))), computed]).toEqual([30, 1]);

	const ofOne = numbers.map((number) => verify("one", `aa${number}`));
	const ofMany = numbers.map((number) => verify(`client${number}`, `bb${number}`));
	expect(await Promise.all([verify("one", "ff"), verify("one", "ff", "bob")])).toEqual(["right", "unknown"]);
	expect([await admitted(ofOne), await admitted(ofMany)]).toEqual([4, 12]);
});

test.each<[string, Partial<Login>, string, number]>([
	["another client", { client: "203.0.113.2" }, "right", 1],
	["another password", { passwordHex: "fe" }, "wrong", 2],
	["another hash", { hash: "bob" }, "wrong", 2],
	["the same characters, split differently", { hash: "adaf", passwordHex: "f" }, "wrong", 2],
])("a result is reused only for the same hash and password: %s", async (_, change, expected, expectedCount) => {
	let count = 0;
	const verifier = new PasswordVerifier(async ({ hash, passwordHex }) => {
		count++;
		return hash === login.hash && passwordHex === login.passwordHex;
	});

	const results = [];
	for (const each of [{}, change, change, {}]) results.push(await verifier.verify({ ...login, ...each }));
	expect([results, count]).toEqual([["right", expected, expected, "right"], expectedCount]);
});

test("verifies one password at a time, and a failure neither admits the login nor affects the next ones", async () => {
	const started: { resolve: (matches: boolean) => void; reject: (error: Error) => void }[] = [];
	const verifier = new PasswordVerifier(() => new Promise((resolve, reject) => started.push({ resolve, reject })));
	const first = verifier.verify(login);
	const second = verifier.verify({ ...login, client: "203.0.113.2", passwordHex: "00" });
	await settle();
	expect(started).toHaveLength(1);

	started[0]?.reject(new Error("the thread has crashed"));
	await expect(first).rejects.toThrow("crashed");
	const retried = verifier.verify(login);
	await settle();
	expect(started).toHaveLength(2);

	started[1]?.resolve(false);
	await settle();
	started[2]?.resolve(true);
	expect([await second, await retried]).toEqual(["wrong", "right"]);
});

test("a login that found the queue full is verified when it comes again", async () => {
	const verifier = new PasswordVerifier(async () => true);
	const logins = ["01", "02", "03", "04", "05"].map((passwordHex) => ({ ...login, passwordHex }));
	const lastResult = async () => (await Promise.all(logins.map((each) => verifier.verify(each)))).at(-1);

	expect([await lastResult(), await lastResult()]).toEqual(["unknown", "right"]);
});

test("guessed passwords cannot grow the cache beyond 4,096 results", async () => {
	let count = 0;
	const verifier = new PasswordVerifier(async () => ++count < 0);
	for (let guess = 0; guess <= 4_096; guess++) await verifier.verify({ ...login, passwordHex: String(guess) });

	for (const passwordHex of ["1", "0"]) await verifier.verify({ ...login, passwordHex });
	expect(count).toBe(4_098);
});
