import { expect, it } from "vitest";
import { hideAddressSecrets, hideUrlSecrets } from "./url-secrets.ts";

it.each([
	["http://user:secret@host:80/p", "http://user:***@host:80/p"],
	["http://:secret@host/", "http://:***@host/"],
	["http://user@host/a:b@c", "http://user@host/a:b@c"],
	["http://user:se%40cret@host", "http://user:***@host"],
	["http://user:se@cret@host/x", "http://user:***@host/x"],
	["http://user:se/cr?et@host/x", "http://user:***@host/x"],
	["user:secret@host:80", "user:***@host:80"],
	["user:secret@host:80/service", "user:***@host:80/service"],
	["http://host/?a=1&token=secret&b=2", "http://host/?a=1&token=<hidden>&b=2"],
	["[::1]:80", "[::1]:80"],
	["host:80", "host:80"],
	["", ""],
])("hides the secrets of %s", (address, shown) => {
	expect(hideAddressSecrets(address)).toBe(shown);
});

it("hides the secrets of every URL in a text and leaves the rest alone", () => {
	const text = 'Get "https://a:secret@h/?Token=secret": see <http://b:secret@h2> or me@example.com, 10:30 @ noon';
	expect(hideUrlSecrets(text)).toBe(
		'Get "https://a:***@h/?Token=<hidden>": see <http://b:***@h2> or me@example.com, 10:30 @ noon',
	);
});

// Each text makes an expression without its anchor or its limits try every position, which would not end for hours.
it.each(["://a:", "a:", "a", "?token", ":"])("finds a password after two million times %j", (piece) => {
	const start = `://${piece.repeat(2_000_000)} `;
	const hidden = hideUrlSecrets(`${start}http://ann:hush@host/?token=hush`);
	expect(hidden.slice(start.length)).toBe("http://ann:***@host/?token=<hidden>");
});
