/**
 * Replaces passwords in URLs with `***` (`http://user:***@host`, as Go's HTTP client does in its errors), and the value
 * of a `token` parameter with `<hidden>`. Use it for every text that other people can read.
 */
export function hideUrlSecrets(text: string): string {
	if (!text.includes("://")) return text;
	return text
		.replace(/(:\/\/[^\s/?#:@"'<>]*):[^\s/?#"'<>]*@/g, "$1:***@")
		.replace(/([?&]token=)[^\s&#"'<>]+/gi, "$1<hidden>");
}

/**
 * Like `hideUrlSecrets`, but for a single address with or without a scheme (`user:PASSWORD@host:80`). If the address is
 * not a valid URL, the password may contain characters such as `/`, so everything up to the last `@` is hidden.
 */
export function hideAddressSecrets(address: string): string {
	const scheme = /^[^:/?#\s]*:\/\//.exec(address)?.[0] ?? "";
	const rest = address.slice(scheme.length);
	const isUrl = scheme !== "" && URL.canParse(address);

	// In a valid URL, the credentials end before the path, query or fragment.
	const searchedPart = isUrl ? (rest.split(/[/?#]/, 1)[0] ?? "") : rest;
	const userEnd = rest.indexOf(":");
	const passwordEnd = searchedPart.lastIndexOf("@");
	const hasPassword = userEnd >= 0 && passwordEnd >= userEnd;

	const hidden = hasPassword ? `${scheme}${rest.slice(0, userEnd)}:***${rest.slice(passwordEnd)}` : address;
	return hidden.replace(/([?&]token=)[^\s&#"'<>]+/gi, "$1<hidden>");
}
