/** ACME against a real CA. */
package io.millrace.proxy.lab.acme;
