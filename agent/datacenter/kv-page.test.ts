import { describe, expect, it } from "vitest";
import { bytes, read, startServer, write } from "./testing/test-server.ts";

/** Starts a server with these keys. Each value defaults to the key's name. */
async function withKeys(keys: readonly (string | readonly [string, string])[]) {
	const { endpoints } = await startServer();
	for (const given of keys) {
		const [key, value] = typeof given === "string" ? [given, given] : given;
		await endpoints.kv.write({ operation: "set", key, value: bytes(value), flags: 3n }, write);
	}
	return async (question: Partial<Parameters<typeof endpoints.kv.page>[0]>) => {
		const asked = { prefix: "", search: "", inValues: false, after: "", limit: 100, ...question };
		return (await endpoints.kv.page(asked, read)).value;
	};
}

const formatPage = ({ entries }: { readonly entries: readonly { readonly name: string; readonly count?: number }[] }) =>
	entries.map(({ name, count }) => (count === undefined ? name : `${name} ${count}`));

describe("a page of keys", () => {
	const keys = ["a", "a-b", "a/", "a/1", "a/b/", "a/b/2", "a//x", "b/", "c", "ä/ü", "\u{1F600}", "\uffee"];

	it("lists keys and directories, with the keys under a directory but without its marker", async () => {
		const page = await withKeys(keys);
		expect(formatPage(await page({}))).toEqual(["a", "a-b", "a/ 4", "b/ 0", "c", "ä/ 1", "\uffee", "\u{1F600}"]);
		expect(formatPage(await page({ prefix: "a/" }))).toEqual(["a// 1", "a/1", "a/b/ 1"]);
		expect(await page({ prefix: "a/" })).toMatchObject({ total: 4 });
		expect(await page({ prefix: "nothing/" })).toEqual({ entries: [], total: 0 });
		expect((await page({ prefix: "a-" })).entries).toEqual([{ name: "a-b", sizeBytes: 3, flags: 3n, modifyIndex: 3 }]);
	});

	it.each(["", "a/"])("continues after each entry of %j", async (prefix) => {
		const page = await withKeys(keys);
		const whole = formatPage(await page({ prefix }));
		for (const limit of [1, 2, 3, 20]) {
			const found: string[] = [];
			for (let after: string | undefined = ""; after !== undefined; ) {
				const part = await page({ prefix, limit, after });
				expect(part.entries.length).toBeLessThanOrEqual(limit);
				found.push(...formatPage(part));
				after = part.next;
			}
			expect(found).toEqual(whole);
		}
	});

	it("finds keys at any depth by all words, and the first line of a value", async () => {
		const page = await withKeys([
			["app/mail/SMTP-host", "10.0.0.1"],
			["app/mail/port", "25"],
			["app/web.yaml", "a: 1\nmail:\n  host: smtp.example.com  \n  port: 25\n"],
			["app/long", `${"x".repeat(5_000)} smtp host ${"y".repeat(5_000)}`],
			["other/smtp", "host"],
		]);

		expect(formatPage(await page({ search: "smtp" }))).toEqual(["app/mail/SMTP-host", "other/smtp"]);
		expect(formatPage(await page({ prefix: "app/", search: " host  Smtp " }))).toEqual(["app/mail/SMTP-host"]);
		const { entries } = await page({ search: "smtp host", inValues: true });
		expect(formatPage({ entries })).toEqual(["app/long", "app/mail/SMTP-host", "app/web.yaml", "other/smtp"]);

		const lines = entries.map((entry) => ("line" in entry ? entry.line : undefined));
		expect(lines[0]).toMatch(/^x+ smtp host y+$/);
		expect(lines[0]?.length).toBeLessThanOrEqual(200);
		expect(lines.slice(1)).toEqual([undefined, "host: smtp.example.com", "host"]);

		const first = await page({ search: "smtp", limit: 1 });
		expect(formatPage(first)).toEqual(["app/mail/SMTP-host"]);
		expect(formatPage(await page({ search: "smtp", after: first.next ?? "" }))).toEqual(["other/smtp"]);
	});
});
