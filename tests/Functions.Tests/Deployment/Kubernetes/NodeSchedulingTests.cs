namespace Baton.Functions.Tests.Deployment.Kubernetes;

/// <summary>The nodes' manifest as azd renders it, on Kubernetes' own API server and scheduler, with the default VM's size.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class NodeSchedulingTests : IAsyncDisposable
{
    /// <summary>What the Key Vault add-on installs, reduced to the fields that the manifest may use.</summary>
    private const string SecretProviderClasses = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: { name: secretproviderclasses.secrets-store.csi.x-k8s.io }
        spec:
          group: secrets-store.csi.x-k8s.io
          scope: Namespaced
          names: { kind: SecretProviderClass, plural: secretproviderclasses }
          versions:
            - name: v1
              served: true
              storage: true
              schema:
                openAPIV3Schema:
                  type: object
                  properties:
                    spec:
                      type: object
                      properties:
                        provider: { type: string }
                        parameters: { type: object, additionalProperties: { type: string } }
        """;

    private readonly LocalKubernetes _kubernetes = new();

    public ValueTask DisposeAsync() => _kubernetes.DisposeAsync();

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep, Tool.Kubernetes)]
    public async Task Each_machine_takes_a_node_beside_all_system_pods_and_so_does_the_one_that_replaces_it()
    {
        await StartAsync();
        await AddPodAsync("a", "kube-system", "system-node-critical", "1600m");
        await DeployAsync();
        var nodeOfA = (await UntilPlacedAsync("a", "b", "c"))["a"];

        // An upgrade adds a machine and drains an old one. The system pods arrive first, since a node takes longer to stop.
        await _kubernetes.KubectlAsync("cordon", "a");
        await AddMachineAsync("d");
        await AddPodAsync("d", "kube-system", "system-node-critical", "1600m");
        await _kubernetes.KubectlAsync("delete", "pod", nodeOfA, "--namespace=baton", "--force");
        await UntilPlacedAsync("b", "c", "d");

        // A second azd up may change no immutable field.
        await DeployAsync();
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep, Tool.Kubernetes)]
    public async Task A_node_displaces_an_ordinary_pod_that_fills_its_machine()
    {
        await StartAsync();
        await AddPodAsync("b", "default", priorityClass: "", "1800m");

        await DeployAsync();

        await UntilPlacedAsync("a", "b", "c");
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep, Tool.Kubernetes)]
    public async Task A_held_node_comes_back_with_its_old_image_until_the_upgrade_is_finished()
    {
        await StartAsync();
        await DeployAsync("old");
        await UntilPlacedAsync("a", "b", "c");

        foreach (var (image, held, expected) in new[] { ("new", "1", "old new new"), ("v3", "1", "old v3 v3"), ("v3", "0", "v3 v3 v3") })
        {
            await DeployAsync(image, held);
            var generation = await _kubernetes.KubectlAsync("get", "sts/node", "-n=baton", "--output=jsonpath={.metadata.generation}");
            await _kubernetes.KubectlAsync(
                "wait", "sts/node", "-n=baton", $"--for=jsonpath={{.status.observedGeneration}}={generation.Trim()}");

            // As when AKS reimages the machines.
            await _kubernetes.KubectlAsync("delete", "pods", "--all", "-n=baton", "--force");
            await _kubernetes.UntilAsync($"the images are {expected}", async () =>
            {
                var images = await _kubernetes.KubectlAsync("get", "pods", "-n=baton", "--output=jsonpath={..spec.containers[0].image}");
                return images.Trim() == expected ? null : images;
            });
        }
    }

    private async Task StartAsync()
    {
        await _kubernetes.StartAsync();
        await _kubernetes.KubectlAsync("create", "namespace", "baton");
        await _kubernetes.ApplyAsync("default", SecretProviderClasses);
        await _kubernetes.KubectlAsync("wait", "--for=jsonpath={.status.acceptedNames.kind}=SecretProviderClass", "crd", "--all");
        await _kubernetes.KubectlAsync("wait", "--for=condition=Established", "crd", "--all");
        foreach (var machine in new[] { "a", "b", "c" })
        {
            await AddMachineAsync(machine);
        }
    }

    private async Task DeployAsync(string image = "any", string held = "0")
    {
        var values = new Dictionary<string, string>((await AzdEnvironment.Plain.Value).Values, StringComparer.Ordinal)
        {
            ["SERVICE_NODE_IMAGE_NAME"] = image,
            ["BATON_HELD_NODES"] = held,
        };
        var template = await CompiledInfra.ReadAsync("deploy/aks/node.tmpl.yaml");
        await _kubernetes.ApplyAsync("baton", AzdEnvironment.Fill(template, values));
    }

    // What AKS leaves for pods of 2 vCPUs, 8 GiB and a disk of 64 GiB. Memory and disk are rounded down.
    private Task AddMachineAsync(string name) => _kubernetes.ApplyAsync("default", $$"""
        apiVersion: v1
        kind: Node
        metadata: { name: {{name}}, labels: { kubernetes.io/hostname: {{name}} } }
        status:
          capacity: { cpu: "2", memory: 8Gi, ephemeral-storage: 64Gi, pods: "30" }
          allocatable: { cpu: 1900m, memory: 6Gi, ephemeral-storage: 50Gi, pods: "30" }
        """);

    // One pod stands for all of its kind. Without a grace period, it needs no kubelet to be evicted.
    private async Task AddPodAsync(string machine, string space, string priorityClass, string cpu)
    {
        await _kubernetes.ApplyAsync(space, $$"""
            apiVersion: v1
            kind: ServiceAccount
            metadata: { name: default }
            ---
            apiVersion: v1
            kind: Pod
            metadata: { name: on-{{machine}} }
            spec:
              nodeSelector: { kubernetes.io/hostname: {{machine}} }
              priorityClassName: "{{priorityClass}}"
              terminationGracePeriodSeconds: 0
              containers: [{ name: any, image: any, resources: { requests: { cpu: {{cpu}}, memory: 2Gi } } }]
            """);
        await _kubernetes.KubectlAsync("wait", "--for=condition=PodScheduled", $"pod/on-{machine}", $"--namespace={space}", "--timeout=1m");
    }

    /// <summary>Waits until exactly these machines have a node each, and returns the pods by machine.</summary>
    private async Task<Dictionary<string, string>> UntilPlacedAsync(params string[] machines)
    {
        const string Columns = """jsonpath={range .items[*]}{.metadata.name},{.spec.nodeName},{.status.conditions[*].message}{"\n"}{end}""";
        List<string[]> pods = [];
        await _kubernetes.UntilAsync($"the machines {string.Join(", ", machines)} have a node each", async () =>
        {
            var table = await _kubernetes.KubectlAsync("get", "pods", "--namespace=baton", $"--output={Columns}");
            pods = [.. table.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(',')).Where(c => c.Length > 2)];
            return pods.Select(pod => pod[1]).Order(StringComparer.Ordinal).SequenceEqual(machines, StringComparer.Ordinal) ? null : table;
        });
        return pods.ToDictionary(pod => pod[1], pod => pod[0], StringComparer.Ordinal);
    }
}
