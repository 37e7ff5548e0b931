#!/bin/sh
# The shop of docs/start/deploy.md: its migration, its worker, its web server and, as a CGI program, its page.
sql() { psql -Atq -v ON_ERROR_STOP=1 -c "$1" "$DATABASE_URL"; }

if [ -n "${REQUEST_METHOD-}" ]; then
	[ "$VERSION" = 3 ] && column=vat || column=id
	sql "insert into orders default values returning $column" >/dev/null || printf 'Status: 500 Internal Server Error\r\n'
	printf 'Content-Type: text/plain\r\n\r\nshop:%s %s' "$VERSION" "$CURRENCY"
	exit
fi

case ${1-web} in
migrate) sql "create table if not exists orders (id serial, shipped bool)" ;;
work) while sql "update orders set shipped = true where shipped is null"; do sleep 2; done ;;
web)
	[ ${#CURRENCY} = 3 ] || { echo "CURRENCY must have three letters" >&2 && exit 1; }
	exec httpd -f -p 5000 -h /shop
	;;
esac
