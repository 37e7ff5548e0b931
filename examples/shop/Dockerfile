FROM docker.io/library/node:24-trixie-slim
WORKDIR /app
COPY database.mjs shop.mjs ./
USER node
ENTRYPOINT ["node", "shop.mjs"]
CMD ["web"]
