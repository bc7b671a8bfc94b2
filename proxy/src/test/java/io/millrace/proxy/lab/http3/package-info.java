/** HTTP/3 with real clients. */
package io.millrace.proxy.lab.http3;
