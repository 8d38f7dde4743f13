apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      initContainers:
        - name: quorum-probe
          restartPolicy: Always
          image: quorum-probe:0.12.0
          ports:
            - name: quorum-probe
              containerPort: 4888
              protocol: TCP
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: QUORUM_PROBE_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: QUORUM_PROBE_POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIPs
            - name: QUORUM_PROBE_PROFILE
              value: zookeeper
            - name: QUORUM_PROBE_SERVICE
              value: service.$(POD_NAMESPACE)
            - name: QUORUM_PROBE_REPLICAS
              value: "1"
          startupProbe:
            exec:
              command:
                - /nodejs/bin/node
                - --eval
                - net.connect(4888, 'localhost', process.exit)
            initialDelaySeconds: 2
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet:
              path: /livez
              port: quorum-probe
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 128Mi
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            # This empty mount keeps the service account token out of the probe container.
            # The pod's other containers still get the token.
            - name: quorum-probe-no-token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
      volumes:
        - name: quorum-probe-no-token
          downwardAPI: {}
