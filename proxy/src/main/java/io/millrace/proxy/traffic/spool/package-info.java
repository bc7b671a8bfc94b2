/** Storage for buffered bodies. A {@code Spool} belongs to one worker, and its file is used on the threads of the {@code SpoolDisk}. */
package io.millrace.proxy.traffic.spool;
