const dotCode = 0x2e;
const zeroCode = 0x30;

/** An IP address as 4 or 16 bytes in network order. */
export interface IpAddress {
	readonly version: 4 | 6;
	readonly bytes: Uint8Array;
}

/**
 * Parses an IP address as Go's `net.ParseIP` does: IPv4 may not have leading zeros, and IPv6 may not have a zone. An
 * IPv4-mapped IPv6 address becomes an IPv4 address. Returns undefined for anything else, such as a host name.
 */
export function parseIpAddress(text: string): IpAddress | undefined {
	if (!text.includes(":")) {
		const bytes = parseIpv4(text);
		return bytes === undefined ? undefined : { version: 4, bytes };
	}
	const bytes = parseIpv6(text);
	return bytes === undefined ? undefined : ipAddressFromBytes(bytes);
}

/**
 * Returns the address with these 4 or 16 bytes; an IPv4-mapped IPv6 address becomes an IPv4 address. Returns undefined
 * for any other length.
 */
export function ipAddressFromBytes(bytes: Uint8Array): IpAddress | undefined {
	if (bytes.length === 4) return { version: 4, bytes };
	if (bytes.length !== 16) return undefined;
	const isIpv4Mapped = bytes.subarray(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff;
	return isIpv4Mapped ? { version: 4, bytes: bytes.slice(12) } : { version: 6, bytes };
}

/** Returns the address as 8 or 32 lower-case hex digits, as in the DNS name `<hex>.addr.<domain>`. */
export function ipAddressHex(address: IpAddress): string {
	return Buffer.from(address.bytes).toString("hex");
}

/** Formats an address in its canonical form, which for IPv6 is defined by RFC 5952. */
export function formatIpAddress(address: IpAddress): string {
	if (address.version === 4) return address.bytes.join(".");

	const groups = Array.from({ length: 8 }, (_, at) =>
		(((address.bytes[2 * at] ?? 0) << 8) | (address.bytes[2 * at + 1] ?? 0)).toString(16),
	);
	const zeros = longestZeroRun(groups);
	if (zeros.length < 2) return groups.join(":");
	return `${groups.slice(0, zeros.start).join(":")}::${groups.slice(zeros.start + zeros.length).join(":")}`;
}

function longestZeroRun(groups: readonly string[]): { start: number; length: number } {
	let best = { start: 0, length: 0 };
	for (let start = 0; start < groups.length; start++) {
		let length = 0;
		while (groups[start + length] === "0") length++;
		if (length > best.length) best = { start, length };
	}
	return best;
}

/** Parses an IPv4 address in a single pass, because this is called for every instance in every response. */
function parseIpv4(text: string): Uint8Array | undefined {
	const bytes = new Uint8Array(4);
	let part = 0;
	let digits = 0;
	let value = 0;

	for (let at = 0; at <= text.length; at++) {
		// Treat the end of the text as a final dot, which completes the last part.
		const code = at === text.length ? dotCode : text.charCodeAt(at);
		if (code === dotCode) {
			if (digits === 0 || value > 255 || part > 3) return undefined;
			bytes[part++] = value;
			digits = 0;
			value = 0;
		} else {
			const digit = code - zeroCode;
			const leadingZero = digits > 0 && value === 0;
			if (digit < 0 || digit > 9 || leadingZero || digits === 3) return undefined;
			value = value * 10 + digit;
			digits++;
		}
	}

	return part === 4 ? bytes : undefined;
}

function parseIpv6(text: string): Uint8Array | undefined {
	const halves = text.split("::");
	if (halves.length > 2) return undefined;

	const hasDoubleColon = halves.length === 2;
	const head = parseGroups(halves[0] ?? "", { endsAddress: !hasDoubleColon });
	const tail = hasDoubleColon ? parseGroups(halves[1] ?? "", { endsAddress: true }) : [];
	if (head === undefined || tail === undefined) return undefined;

	// "::" must stand for at least one group of two bytes. Without it, all 16 bytes must be present.
	const missing = 16 - head.length - tail.length;
	if (hasDoubleColon ? missing < 2 : missing !== 0) return undefined;
	return Uint8Array.from([...head, ...new Array<number>(missing).fill(0), ...tail]);
}

/** Parses colon-separated groups. If they end the address, the last one can be an IPv4 address. */
function parseGroups(text: string, { endsAddress }: { readonly endsAddress: boolean }): number[] | undefined {
	if (text === "") return [];

	const bytes: number[] = [];
	const groups = text.split(":");
	for (const [at, group] of groups.entries()) {
		if (endsAddress && at === groups.length - 1 && group.includes(".")) {
			const ipv4 = parseIpv4(group);
			if (ipv4 === undefined) return undefined;
			bytes.push(...ipv4);
		} else {
			if (!/^[0-9a-fA-F]{1,4}$/.test(group)) return undefined;
			const value = Number.parseInt(group, 16);
			bytes.push(value >> 8, value & 0xff);
		}
	}

	return bytes;
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function hostPort(host: string, port: number): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
