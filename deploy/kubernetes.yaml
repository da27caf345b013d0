# SPDX-License-Identifier: Apache-2.0
# Nodes that keep their state in PostgreSQL, and find each other there. The guide "Kubernetes" has the commands.
# Replace the image with your own. Its placeholder cannot be pulled, whereas a bare name would be fetched from Docker Hub.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: phub
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: phub
  minReplicas: 3
  # Each node has its own connections to the database, so check its limit before you allow more.
  maxReplicas: 8
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: phub
spec:
  # One at a time, so that every process has somewhere to go.
  maxUnavailable: 1
  # Otherwise two pods that are not ready would block the drain of both their machines. It needs Kubernetes 1.27.
  # Remove it if states are only in memory, because a pod has processes before it is ready.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app: phub
---
apiVersion: v1
kind: Service
metadata:
  name: phub
spec:
  selector:
    app: phub
  ports:
    - name: admin
      port: 7980
      targetPort: admin
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: phub
spec:
  strategy:
    rollingUpdate:
      # A new pod is ready before an old one stops.
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: phub
  template:
    metadata:
      labels:
        app: phub
    spec:
      # The wait below, 5 seconds for your server, and 25 for a node that leaves. A killed pod cannot hand over its state.
      terminationGracePeriodSeconds: 35
      automountServiceAccountToken: false
      # Otherwise the Service would add variables that begin with PHUB_.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: phub
      initContainers:
        # All nodes take the same tokens. Such a file has to belong to the node's user alone, which a mounted secret does not.
        # Each key NAME.json of the secret is a scoped token.
        - name: token
          image: registry.invalid/phub:1
          command:
            - sh
            - -c
            - mkdir -p -m 700 /tmp/phub-10001 /tmp/phub-10001/tokens && install -m 600 /admin/*token /tmp/phub-10001/
              && find /admin/ -maxdepth 1 -name '*.json' -exec install -m 600 {} /tmp/phub-10001/tokens/ ';'
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: admin
              mountPath: /admin
      containers:
        - name: phub
          image: registry.invalid/phub:1
          args:
            - node
            - --admin=*:7980
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # The names of the Service. The admin API accepts them, and has them in its certificate.
            - name: PHUB_ADMIN_HOSTS
              value: phub,phub.$(NAMESPACE),phub.$(NAMESPACE).svc,phub.$(NAMESPACE).svc.cluster.local
            - name: PHUB_STORE
              valueFrom:
                secretKeyRef:
                  name: phub-cluster
                  key: database
            - name: PHUB_SECRET
              valueFrom:
                secretKeyRef:
                  name: phub-cluster
                  key: secret
            - name: PHUB_FORMER_SECRET
              valueFrom:
                secretKeyRef:
                  name: phub-cluster
                  key: former-secret
                  optional: true
          ports:
            - name: cluster
              containerPort: 7946
            - name: admin
              containerPort: 7980
          readinessProbe:
            httpGet:
              path: /ready
              port: admin
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 2
          # It fails only after a minute, so that a hung node is restarted but a slow one keeps its processes.
          livenessProbe:
            httpGet:
              path: /live
              port: admin
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Services and proxies go on sending requests here until they heard that the pod ends.
              exec:
                command: [sleep, "3"]
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
            limits:
              # The node sizes its buffers for calls by this.
              memory: 1Gi
          securityContext: *confined
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
        - name: admin
          secret:
            secretName: phub-admin
