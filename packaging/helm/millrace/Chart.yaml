apiVersion: v2
name: millrace
description: Millrace as a controller for Ingress and the Gateway API
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">= 1.27.0-0"
