/** Overload and slow zones, with real gunicorn servers and clients that do not wait for each other. */
package io.millrace.proxy.lab.overload;
