using System.Diagnostics.Tracing;
using System.Reflection;
using Xunit.v3;

namespace Etcd.TestKit.Tiers;

/// <summary>With <c>ETCD_TEST_DELAYS=1</c>, random work items of the thread pool start late. A test that counts on their usual order then
/// fails in a few runs instead of once in thousands. Every test project has this attribute.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class DelayedWorkAttribute : BeforeAfterTestAttribute
{
    private static readonly Delayer? s_delayer = Environment.GetEnvironmentVariable("ETCD_TEST_DELAYS") == "1" ? new() : null;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => s_delayer?.BeginTest();

    /// <summary>The runtime tells a listener of each work item, on the thread that is about to run it.</summary>
    private sealed class Delayer : EventListener
    {
        private const int ThreadPoolDequeueWork = 31, FrequentItems = 50;
        private const EventKeywords ThreadPoolEvents = (EventKeywords)2;

        private int _items;

        public void BeginTest() => Volatile.Write(ref _items, 0);

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "System.Diagnostics.Eventing.FrameworkEventSource")
                EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolEvents);
        }

        // The chance falls from one in three, so that a test with much work still ends.
        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (eventData.EventId == ThreadPoolDequeueWork
                && Random.Shared.Next(3 + (Interlocked.Increment(ref _items) / FrequentItems)) == 0)
            {
                Thread.Sleep(1 << Random.Shared.Next(6));
            }
        }
    }
}
