/** The packages, installed and run as a user would. */
package io.millrace.proxy.lab.packages;
