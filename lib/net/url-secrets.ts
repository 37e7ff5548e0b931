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
 * Like `hideUrlSecrets`, but for a single address with or without a scheme (`user:PASSWORD@host:80`). A password can
 * contain characters that are not allowed there in a valid URL, so everything up to the last `@` is hidden.
 */
export function hideAddressSecrets(address: string): string {
	const scheme = /^[^:/?#\s]*:\/\//.exec(address)?.[0] ?? "";
	const rest = address.slice(scheme.length);
	const isUrl = scheme !== "" && URL.canParse(address);

	const userEnd = rest.indexOf(":");
	const passwordEnd = isUrl ? (rest.split(/[/?#]/, 1)[0]?.lastIndexOf("@") ?? -1) : rest.lastIndexOf("@");

	const hidden =
		userEnd < 0 || passwordEnd < userEnd ? address : `${scheme}${rest.slice(0, userEnd)}:***${rest.slice(passwordEnd)}`;
	return hidden.replace(/([?&]token=)[^\s&#"'<>]+/gi, "$1<hidden>");
}
