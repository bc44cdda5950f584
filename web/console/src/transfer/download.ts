/** A file that is collected part by part. It reaches the user's disk only when it is complete, so a cut-off one cannot pass for it. */
export class Download {
  private readonly stored: Blob[] = [];
  private pending: BlobPart[] = [];
  private pendingBytes = 0;

  add(part: string | Uint8Array<ArrayBuffer>): void {
    this.pending.push(part);
    this.pendingBytes += part.length;
    // The browser keeps blobs outside of the page's memory, and on disk if they are large.
    if (this.pendingBytes > 8 << 20) this.store();
  }

  /** Hands the file to the browser, and returns its size. */
  async save(name: string): Promise<number> {
    this.store();
    const file = new Blob(this.stored, { type: 'application/octet-stream' });
    // A blob for which there was no room has its size, and fails only when it is read.
    await file.slice(-1).arrayBuffer().catch(() => {
      throw new Error('this browser has no room for the file; use the command instead');
    });
    const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(file), download: name });
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
    return file.size;
  }

  private store(): void {
    this.stored.push(new Blob(this.pending));
    this.pending = [];
    this.pendingBytes = 0;
  }
}
