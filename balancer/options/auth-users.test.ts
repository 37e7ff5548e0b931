import { expect, test } from "vitest";
import { isHtpasswdHash, isSlowHash, parseUsers, slowHashesIn } from "./auth-users.ts";

const sha = (rounds?: number | string) => `$6$${rounds === undefined ? "" : `rounds=${rounds}$`}salt$${"a".repeat(86)}`;
const bcrypt = (cost: string, variant = "y") => `$2${variant}$${cost}$${"b".repeat(53)}`;
const apr1 = `$apr1$saltsalt$${"c".repeat(22)}`;
const sha1 = `{SHA}${"d".repeat(27)}=`;
const hash = sha();

/** Returns how a user with this hash is checked. */
function checkerOf(text: string): string {
	const kinds = [isHtpasswdHash(text) && "lua", isSlowHash(text) && "slow"].filter(Boolean).join();
	return "users" in parseUsers(`ada:${text}`) ? kinds || "haproxy" : `rejected${kinds}`;
}

test.each([
	["haproxy", [hash, `$5$0123456789abcdef$${"a".repeat(43)}`, sha(1_000), sha(50_000)]],
	["haproxy", [bcrypt("04"), bcrypt("10"), bcrypt("05", "a"), bcrypt("05", "b")]],
	["slow", [sha(50_001), sha(1_000_000), bcrypt("11"), bcrypt("14")]],
	["lua", [apr1, sha1]],
	["rejected", [sha(999), sha(1_000_001), sha("01000"), bcrypt("03"), bcrypt("15"), bcrypt("05", "x"), bcrypt("5")]],
	["rejected", ["", "password", "rqXexS6ZhobKA", `$1$salt$${"a".repeat(22)}`, hash.replace("$6", "$7")]],
	[
		"rejected",
		["", "s".repeat(17), "a b", 'a"b'].flatMap((salt) => [hash, apr1].map((at) => at.replace(/(salt)+/, salt))),
	],
	["rejected", [hash, bcrypt("05"), apr1, sha1].flatMap((valid) => [`x${valid}`, `${valid}x`, valid.slice(0, -1)])],
])("only hashes that can be checked safely are accepted: %s, %#", (expected, hashes) => {
	expect(hashes.filter((each) => checkerOf(each) !== expected)).toEqual([]);
});

test("reads files with a byte order mark, comments, indentation and any line ending", () => {
	const text = `\uFEFF# staff\r\n\r\n  ada:${hash} \rb.o_b+1@a-b.org:${apr1}\n#eve:${hash}\neve:${sha1}\n`;

	expect(parseUsers(text)).toStrictEqual({
		users: [
			["ada", hash],
			["b.o_b+1@a-b.org", apr1],
			["eve", sha1],
		],
	});
});

test.each([
	["s3cret", /^line 2 is not USER:HASH$/],
	[`:${hash}`, /^line 2 is not USER:HASH$/],
	["bob:s3cret", /^line 2 has no .* hash/],
	[`bob:s3cret:${hash}`, /^line 2 has no .* hash/],
	[`bob:${hash}\u2028s3cret`, /^line 2 is not USER:HASH$/],
	[`s3cret bob:${hash}`, /^line 2 has a name/],
	[`s3cret":${hash}`, /^line 2 has a name/],
	[`bob:${sha(999)}`, /^line 2 .*rounds .* 1000 and 1000000$/],
	[`bob:${bcrypt("15")}`, /^line 2 .*cost .* 4 and 14$/],
	[`bob:${hash}\nbob:${apr1}`, /^line 3 repeats a user$/],
	[`bob:${hash}\nbob:${apr1}\nbob:${sha1}`, /^line 3 repeats a user \(2 lines/],
	[`bob:s3cret\nbob:${hash}`, /^line 2 has no .*\(2 lines/],
])("an invalid or repeated line locks out only its own user, and is not quoted: %#", (lines, reason) => {
	const list = parseUsers(`ada:${hash}\r\n${lines}`);

	expect(list).toEqual({ users: [["ada", hash]], leftOut: expect.stringMatching(reason) });
	expect(JSON.stringify(list)).not.toContain("s3cret");
});

test.each([
	["", /no users/],
	["# ada", /no users/],
	["ada:s3cret", /^line 1 /],
])("the list %j is unusable, rather than empty", (text, reason) => {
	expect(parseUsers(text)).toEqual({ problem: expect.stringMatching(reason) });
});

test("finds the slow hashes of all usable lists", () => {
	const lists = [`ada:${hash}\nbob:${bcrypt("12")}`, "", `eve:${sha(60_000)}`].map(parseUsers);

	expect(slowHashesIn(lists)).toEqual([bcrypt("12"), sha(60_000)]);
});
