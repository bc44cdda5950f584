import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { defineConfig } from 'vite';

// The program has only the compressed files in it (src/services/Etcd.Console/Etcd.Console.csproj).
const compress = {
  name: 'compress',
  closeBundle() {
    for (const file of readdirSync('dist', { recursive: true, withFileTypes: true })) {
      if (file.isFile() && !file.name.endsWith('.gz')) {
        const path = join(file.parentPath, file.name);
        writeFileSync(path + '.gz', gzipSync(readFileSync(path), { level: 9 }));
      }
    }
  },
};

export default defineConfig({
  base: '/console/',
  plugins: [compress],
  // Smaller pictures would become data: URLs, and there is only one.
  build: { assetsInlineLimit: 0, modulePreload: { polyfill: false } },
  // `npm run dev` shows changes at once, on the data of a member that runs on this machine.
  server: { proxy: Object.fromEntries(['/console/events', '/console/data', '/v3', '/v2', '/version'].map((path) => [path, 'http://127.0.0.1:2379'])) },
});
