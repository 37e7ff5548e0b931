/**
 * Returns the texts to hide for the value of a secret key. If it is a JSON document, these include each string and
 * number in it, because a template uses them one by one, like the fields of a secret from Vault.
 */
export function secretTexts(value: string): readonly string[] {
	const texts = [value];
	if (!/^\s*[[{]/.test(value)) return texts;

	try {
		JSON.parse(value, (_, member: unknown) => {
			if (typeof member === "string" || typeof member === "number") texts.push(String(member));
			return member;
		});
	} catch {
		// A password may begin with a bracket without being JSON, and then has no parts.
	}
	return texts;
}
