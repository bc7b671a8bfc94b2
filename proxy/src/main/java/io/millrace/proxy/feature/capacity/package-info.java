/**
 * Predicts where traffic would go if zones, endpoints or address pools were lost, and whether the rest could carry it.
 *
 * <p>Entry type: {@link io.millrace.proxy.feature.capacity.WhatIf}. Threading: any thread but a worker. Time is an argument.
 */
package io.millrace.proxy.feature.capacity;
