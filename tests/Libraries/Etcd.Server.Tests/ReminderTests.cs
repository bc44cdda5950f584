using Etcd.Foundation.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests;

public sealed class ReminderTests
{
    [Fact]
    public void Problem_ThatLasts_IsDueOnceInAnIntervalAndWhenItChanges()
    {
        var clock = new FakeTimeProvider();
        var reminder = new Reminder(clock, TimeSpan.FromSeconds(30));

        Assert.True(reminder.IsDue("no quorum"));
        clock.Advance(TimeSpan.FromSeconds(29));
        Assert.False(reminder.IsDue("no quorum"));
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.True(reminder.IsDue("no quorum"));
        Assert.True(reminder.IsDue("no response"));
        Assert.False(reminder.IsDue("no response"));
        reminder.Reset();
        Assert.True(reminder.IsDue("no response"));
    }
}
