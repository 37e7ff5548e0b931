import { describe, expect, it } from "vitest";
import { fromBase64, parseExport } from "../../../protocol/kv-export.ts";
import { parseKvOutput } from "./printed.ts";

const read = (text: string, prefix = "", known: readonly string[] = []) =>
	Object.fromEntries(
		parseKvOutput(text, { name: "f", prefix, known: new Set(known) }).map(({ key, value }) => [key, value.toString()]),
	);

describe("output that kv diff reads", () => {
	it.each([
		["of kv export", '[\n\t{\n\t\t"key": "a/b",\n\t\t"flags": 3,\n\t\t"value": "MQ=="\n\t}\n]\n'],
		["of the API", '[{"LockIndex":0,"Key":"a/b","Flags":3,"Value":"MQ==","CreateIndex":5,"ModifyIndex":5}]'],
		["of disco watch for one key", '{\n    "Key": "a/b",\n    "Value": "MQ=="\n}\n'],
		["of kv get -recurse", "a/b:1\n"],
		[
			"of kv get -detailed",
			"CreateIndex  5\nFlags        3\nKey          a/b\nLockIndex    0\nModifyIndex  5\nSession      -\nValue        1\n",
		],
		[
			"of consul kv get -detailed",
			"CreateIndex      5\nFlags            3\nKey              a/b\nLockIndex        0\nModifyIndex      5\nSession          -\nValue            1\n",
		],
	])("%s", (_, text) => {
		expect(read(text)).toEqual({ "a/b": "1" });
	});

	it.each(["", "\n", "[]", "null\n"])("no keys: %j", (text) => {
		expect(read(text)).toEqual({});
	});

	it("values of several lines that look like keys", () => {
		const lines = "app/config:port: 80\nhost: x\n\nzone: y\napp/motd:hi\n";
		expect(read(lines, "app/")).toEqual({ "app/config": "port: 80\nhost: x\n\nzone: y", "app/motd": "hi" });
		const block = (key: string, value: string) =>
			`CreateIndex  5\nFlags        0\nKey          ${key}\nLockIndex    0\nModifyIndex  5\nSession      -\nValue        ${value}\n`;
		const blocks = `${block("a", "one\n\ntwo  \n")}\n${block("b", "")}`;
		expect(read(blocks)).toEqual({ a: "one\n\ntwo  \n", b: "" });
	});

	it("keys with colons, when the other side has them", () => {
		expect(read("web:10.0.0.1:80:up\n", "", ["web:10.0.0.1:80"])).toEqual({ "web:10.0.0.1:80": "up" });
	});

	it("values that are not text", () => {
		const bytes = Buffer.from([0xff, 0x00, 0x41]);
		const text = Buffer.concat([Buffer.from("a/b:"), bytes, Buffer.from("\n")]).toString("latin1");
		const [entry] = parseKvOutput(text, { name: "f", prefix: "", known: new Set(), encoding: "latin1" });
		expect(entry?.value).toEqual(bytes);
	});

	it("refuses other text and names it", () => {
		expect(() => read("hello\n")).toThrow(/f is not the output of kv export.*"hello"/);
	});
});

describe("data for kv import", () => {
	it.each([
		['[{"key":"a","value":"plain text"}]', /value of key "a" is not base64/],
		['[{"key":"a","value":"MQ"}]', /value of key "a" is not base64/],
		['[{"key":"a","value":"MQ==MQ=="}]', /value of key "a" is not base64/],
		['[{"key":"a","value":"MQ=="},{"value":"MQ=="}]', /entry 2 has no key/],
		['[{"key":"a","flags":-1}]', /not a list of keys.*flags/],
		['{"a":"b"}', /not a list of keys/],
		["", /f.json is empty/],
		['[{"key":"a"}][{"key":"b"}]', /more text follows the first value/],
		["[".repeat(100_000), /nested deeper than/],
	])("refuses %.50s", (text, message) => {
		expect(() => parseExport(text, "f.json")).toThrow(message);
		expect(() => parseExport(text, "f.json")).toThrow(/nothing was written/);
	});

	it("takes a key on each line", () => {
		const lines = '{"key":"a","value":"MQ=="}\n{"key":"b","value":"MQ=="}\n';
		expect(parseExport(lines, "f.json").map(({ key }) => key)).toEqual(["a", "b"]);
	});

	it("takes long values", () => {
		const value = Buffer.alloc(9_000_001, 7);
		expect(fromBase64(value.toString("base64"))?.equals(value)).toBe(true);
		expect(fromBase64(`${"A".repeat(8 * 1024)}*${"A".repeat(8 * 1024 - 1)}`)).toBeUndefined();
	});
});
