import type { Response } from 'express';
import { CONTENT_SECURITY_POLICY } from './document.ts';

/** Sends a page together with its Content Security Policy. */
export function sendHtml(response: Response, html: Buffer | string): void {
  response.set('Content-Security-Policy', CONTENT_SECURITY_POLICY).type('html').send(html);
}
